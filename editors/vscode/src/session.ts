// Manages the server process and its language client. The rest of the extension talks to the server through `Session`.

import * as vscode from 'vscode';
import {
  type ConfigurationParams,
  type DocumentSelector,
  ErrorAction,
  LanguageClient,
  type LSPAny,
  RevealOutputChannelOn,
  State,
} from 'vscode-languageclient/node';

import * as protocol from './protocol';
import { findServer, type FindResult } from './server';
import { createTraceChannel } from './trace';

/** The server's lifecycle state. `is` is mirrored in the `gantrycd.server` context key, for use in package.json. */
export type ServerState =
  | { is: 'starting' }
  | { is: 'running'; version: string }
  | { is: 'stopped'; why: string };

const LANGUAGES = ['terraform', 'terraform-vars', 'opentofu', 'opentofu-vars', 'tfvars'];

// Files are also selected by path, because their language may be undefined (without a Terraform extension) or shared
// with unrelated files (JSON and YAML).
const PATTERNS = [
  '**/*.{tf,tofu,tfvars,tfbackend}',
  '**/*.{tf,tofu,tfvars,tftest,tofutest}.json',
  '**/*.hcl',
  '**/terragrunt.hcl.json',
  '**/.github/settings.{hcl,yml}',
  '**/.github/workflows/*.{yml,yaml}',
];

const SELECTOR: DocumentSelector = [
  ...LANGUAGES.map(language => ({ scheme: 'file', language })),
  ...PATTERNS.map(pattern => ({ scheme: 'file', pattern })),
];

export class Session implements vscode.Disposable {
  state: ServerState = { is: 'starting' };
  readonly log = vscode.window.createOutputChannel('gantrycd', { log: true });
  private readonly trace = createTraceChannel(this.log);
  private client: LanguageClient | undefined;
  private command: string | undefined;
  /** The most recently queued start or stop. Each waits for the previous one, so that they never overlap. */
  private pending: Promise<void> = Promise.resolve();
  private readonly stateChanged = new vscode.EventEmitter<ServerState>();
  private readonly statusReceived = new vscode.EventEmitter<protocol.Status>();

  readonly onDidChangeState = this.stateChanged.event;
  readonly onStatus = this.statusReceived.event;

  constructor(private readonly context: vscode.ExtensionContext) {}

  /** The language client, or undefined if the server isn't running. */
  get running(): LanguageClient | undefined {
    return this.client?.state === State.Running ? this.client : undefined;
  }

  /**
   * Executes a command on the server, or shows a warning if the server isn't running. `action` describes the command in
   * that warning, as in "cannot fetch state".
   */
  async execute<T>(command: string, action: string, ...args: LSPAny[]): Promise<T | undefined> {
    const client = this.running;
    if (client !== undefined) {
      return client.sendRequest<T>('workspace/executeCommand', { command, arguments: args });
    }
    this.warnUnable(action);
    return undefined;
  }

  /** Warns that `action` isn't possible, because the server isn't running. */
  warnUnable(action: string): void {
    void vscode.window.showWarningMessage(`gantrycd cannot ${action}, because its server is not running.`);
  }

  /** Starts the server, or restarts it if it's already running. */
  async start(): Promise<void> {
    return this.enqueue(() => this.restart());
  }

  /** Restarts the server if it has stopped, or if the settings now resolve to a different binary. */
  async restartIfChanged(): Promise<void> {
    const found = await this.findServer();
    const command = 'command' in found ? found.command : undefined;
    if (command !== this.command || this.state.is === 'stopped') {
      await this.start();
    }
  }

  /** Makes the server request its settings again. */
  async reloadSettings(): Promise<void> {
    await this.running?.sendNotification('workspace/didChangeConfiguration', { settings: null });
  }

  async stop(): Promise<void> {
    return this.enqueue(() => this.disposeClient());
  }

  private async enqueue(step: () => Promise<void>): Promise<void> {
    this.pending = this.pending.then(step).catch((error: unknown) => this.log.error(String(error)));
    return this.pending;
  }

  private async findServer(): Promise<FindResult> {
    const setting = vscode.workspace.getConfiguration('gantrycd').get<string>('server.path', '');
    return findServer(setting.trim(), this.context.extensionPath);
  }

  private async restart(): Promise<void> {
    await this.disposeClient();
    this.setState({ is: 'starting' });
    const found = await this.findServer();
    if ('problem' in found) {
      this.fail(found.problem);
      void this.showProblem(found.problem);
      return;
    }
    const { command, version } = found;
    this.log.info(`starting ${command}, version ${version}`);
    this.command = command;
    const client = this.createClient(command);
    this.client = client;
    client.onDidChangeState(({ newState }) => {
      if (client !== this.client) {
        return;
      }
      if (newState === State.Running) {
        this.setState({ is: 'running', version });
      } else if (newState === State.Starting) {
        this.setState({ is: 'starting' });
      } else {
        this.setState({ is: 'stopped', why: 'The server stopped.' });
      }
    });
    client.onNotification(protocol.status, it => this.statusReceived.fire(it));
    client.onNotification(protocol.saveFiles, it => void saveFiles(it.uris));
    try {
      await client.start();
    } catch (error) {
      this.fail(`${command} cannot be started: ${(error as Error).message}`);
    }
  }

  private createClient(command: string): LanguageClient {
    const client: LanguageClient = new LanguageClient(
      'gantrycd',
      'gantrycd',
      { command, args: ['--stdio'], options: { env: { ...process.env, ...readUserSetting('server.extraEnv') } } },
      {
        errorHandler: {
          // A crash is reported both as an error and as a closed connection. Ignore the error, and let the default
          // handler restart the server when the connection closes.
          error: () => ({ action: ErrorAction.Continue, handled: true }),
          closed: () => defaultHandler.closed(),
        },
        documentSelector: SELECTOR,
        initializationOptions: { trusted: vscode.workspace.isTrusted },
        outputChannel: this.log,
        traceOutputChannel: this.trace,
        revealOutputChannelOn: RevealOutputChannelOn.Never,
        middleware: {
          window: {
            // The server only opens Markdown files to show a recipe, which is easier to read in the preview.
            showDocument: async (params, token, next) => {
              if (params.external !== true && params.uri.endsWith('.md')) {
                await vscode.commands.executeCommand('markdown.showPreviewToSide', vscode.Uri.parse(params.uri));
                return { success: true };
              }
              const result = await next(params, token);
              return result instanceof Error ? { success: false } : result;
            },
          },
          workspace: {
            configuration: async (params: ConfigurationParams, token, next) => {
              const answers = await next(params, token);
              return Array.isArray(answers) ? answers.map(toServerSettings) : answers;
            },
          },
        },
      },
    );
    const defaultHandler = client.createDefaultErrorHandler();
    client.registerFeature({
      fillClientCapabilities: capabilities => {
        const gantrycd = { status: true, saveFiles: true };
        capabilities.experimental = { ...(capabilities.experimental as object | undefined), gantrycd };
      },
      initialize: () => {},
      getState: () => ({ kind: 'static' }),
      clear: () => {},
    });
    return client;
  }

  private setState(state: ServerState): void {
    this.state = state;
    void vscode.commands.executeCommand('setContext', 'gantrycd.server', state.is);
    this.stateChanged.fire(state);
  }

  private fail(why: string): void {
    this.log.error(why);
    this.setState({ is: 'stopped', why });
  }

  private async showProblem(problem: string): Promise<void> {
    const { executeCommand } = vscode.commands;
    const actions: Record<string, () => Thenable<unknown>> = {
      'Open Setting': () => executeCommand('workbench.action.openSettings', 'gantrycd.server.path'),
      'How to Install': () => executeCommand('gantrycd.showWalkthrough'),
      'Try Again': () => this.start(),
    };
    const choice = await vscode.window.showErrorMessage(problem, ...Object.keys(actions));
    await actions[choice ?? '']?.();
  }

  private async disposeClient(): Promise<void> {
    const client = this.client;
    this.client = undefined;
    this.command = undefined;
    await client?.dispose().catch((error: unknown) => this.log.warn(String(error)));
  }

  dispose(): void {
    vscode.Disposable.from(this.stateChanged, this.statusReceived, this.trace, this.log).dispose();
  }
}

/**
 * Saves the remaining files of a quick fix or rename in order, stopping at the first failure. We show no error, because
 * the server warns about each file that is left unsaved.
 */
async function saveFiles(uris: string[]): Promise<void> {
  for (const uri of uris.map(it => vscode.Uri.parse(it).toString())) {
    const document = vscode.workspace.textDocuments.find(it => it.uri.toString() === uri);
    if (document?.isDirty && !(await document.save())) {
      return;
    }
  }
}

/**
 * Converts VS Code's settings into the server's. This drops the client-only settings, ignores the workspace's values
 * for those that only the user may set, and adds whether the workspace is trusted.
 */
function toServerSettings(settings: LSPAny): LSPAny {
  if (settings === null || typeof settings !== 'object' || Array.isArray(settings)) {
    return settings;
  }
  const { server: _, trace: __, ...rest } = settings as Record<string, LSPAny>;
  const server = vscode.workspace.getConfiguration('gantrycd').inspect('index.server')?.globalValue;
  // A repository must not be able to trigger a fetch through its `.vscode/settings.json`.
  const { refresh_on_save, refresh_interval_minutes } = readUserSetting('states');
  const states = { ...(rest.states as object | undefined), refresh_on_save, refresh_interval_minutes };
  return { ...rest, states, index: { server: server ?? null }, trusted: vscode.workspace.isTrusted };
}

/**
 * Reads a setting from the user's settings, ignoring the workspace. Restricting the setting's scope in package.json
 * isn't enough, because a workspace could still set its parent object.
 */
function readUserSetting(name: string): Record<string, LSPAny> {
  return vscode.workspace.getConfiguration('gantrycd').inspect<Record<string, LSPAny>>(name)?.globalValue ?? {};
}
