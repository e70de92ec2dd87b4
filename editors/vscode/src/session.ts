// Starts, restarts and stops the server. The rest of the extension reaches it through `Session`.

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

/** `is` is also the value of the context key `gantrycd.server`, which package.json uses. */
export type ServerState =
  | { is: 'starting' }
  | { is: 'running'; version: string }
  | { is: 'stopped'; why: string };

const LANGUAGES = ['terraform', 'terraform-vars', 'opentofu', 'opentofu-vars', 'tfvars'];

// These files have no language if no other extension defines it, or share it with unrelated files.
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
  /** The last start or stop. The next one waits for it. */
  private pending: Promise<void> = Promise.resolve();
  private readonly stateChanged = new vscode.EventEmitter<ServerState>();
  private readonly statusReceived = new vscode.EventEmitter<protocol.Status>();

  readonly onDidChangeState = this.stateChanged.event;
  readonly onStatus = this.statusReceived.event;

  constructor(private readonly context: vscode.ExtensionContext) {}

  /** The client, if its server is running. */
  get running(): LanguageClient | undefined {
    return this.client?.state === State.Running ? this.client : undefined;
  }

  /** Runs a command of the server. If the server does not have it, warns the user that it cannot `action`. */
  async execute<T>(command: string, action: string, ...args: LSPAny[]): Promise<T | undefined> {
    const client = this.running;
    if (client?.initializeResult?.capabilities.executeCommandProvider?.commands.includes(command)) {
      return client.sendRequest<T>('workspace/executeCommand', { command, arguments: args });
    }
    this.warnUnable(action);
    return undefined;
  }

  /** Warns the user that the server is too old for `action`, or is not running. */
  warnUnable(action: string): void {
    void vscode.window.showWarningMessage(
      this.state.is === 'running'
        ? `gantrycd-ls ${this.state.version} cannot ${action}. Install a newer version.`
        : `gantrycd cannot ${action}, because its server is not running.`,
    );
  }

  /** Starts the server. Stops it first if it is running. */
  async start(): Promise<void> {
    return this.enqueue(() => this.restart());
  }

  /** Restarts the server if the settings now name another one, or if it has stopped. */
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
          // A crash causes an error and closes the connection. Only the second restarts the server.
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
            // The only Markdown that the server opens is a recipe, which is easier to read rendered.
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

/** Saves the other files of a fix or a rename in order. The server warns of each file that stays unsaved. */
async function saveFiles(uris: string[]): Promise<void> {
  for (const uri of uris.map(it => vscode.Uri.parse(it).toString())) {
    const document = vscode.workspace.textDocuments.find(it => it.uri.toString() === uri);
    if (document?.isDirty && !(await document.save())) {
      return;
    }
  }
}

/** Removes the settings that only the client uses, and adds whether the workspace is trusted. */
function toServerSettings(settings: LSPAny): LSPAny {
  if (settings === null || typeof settings !== 'object' || Array.isArray(settings)) {
    return settings;
  }
  const { server: _, trace: __, ...rest } = settings as Record<string, LSPAny>;
  const server = vscode.workspace.getConfiguration('gantrycd').inspect('index.server')?.globalValue;
  // A repository must not start a fetch through its `.vscode/settings.json`.
  const { refresh_on_save, refresh_interval_minutes } = readUserSetting('states');
  const states = { ...(rest.states as object | undefined), refresh_on_save, refresh_interval_minutes };
  return { ...rest, states, index: { server: server ?? null }, trusted: vscode.workspace.isTrusted };
}

/** The user's own value of a setting. Its scope alone does not keep a workspace from setting its parent. */
function readUserSetting(name: string): Record<string, LSPAny> {
  return vscode.workspace.getConfiguration('gantrycd').inspect<Record<string, LSPAny>>(name)?.globalValue ?? {};
}
