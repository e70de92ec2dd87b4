// Registers the commands that users run from the Command Palette, the views and code lenses.

import * as vscode from 'vscode';
import type { Location, Position } from 'vscode-languageclient/node';

import type { Explanations } from './explain';
import type { GraphPanel } from './graph';
import type { Explanation } from './protocol';
import { renameAtCursor } from './rename';
import type { Session } from './session';
import type { Node, StackTree } from './tree';

const IGNORE_UNREACHED = 'source.ignoreUnreached.gantrycd';

/** The parts of the extension that commands use. */
export interface Parts {
  context: vscode.ExtensionContext;
  session: Session;
  tree: StackTree;
  explanations: Explanations;
  graph: GraphPanel;
}

type ExplainQuery = { subject: string } | { uri: string; position: Position };

export function registerCommands(parts: Parts): vscode.Disposable[] {
  const { context, session, tree } = parts;
  const { executeCommand } = vscode.commands;
  const commands: Record<string, (...args: never[]) => unknown> = {
    'gantrycd.restartServer': () => session.start(),
    'gantrycd.showLog': () => session.log.show(),
    'gantrycd.showWalkthrough': () =>
      executeCommand('workbench.action.openWalkthrough', `${context.extension.id}#start`, false),
    'gantrycd.showFindings': () => executeCommand('workbench.actions.view.problems'),
    'gantrycd.refreshState': () => refresh(session, 'fetch state', { workspaces: 'all' }),
    'gantrycd.downloadModules': () => refresh(session, 'download the modules', { states: false }),
    'gantrycd.keepStatesCurrent': () => refresh(session, 'fetch state', { workspaces: 'all', answer: 'keep' }),
    'gantrycd.stopFetching': () => refresh(session, 'stop fetching', { answer: 'never' }),
    'gantrycd.openGraph': () => parts.graph.show(),
    'gantrycd.explainResource': () => explainAtCursor(parts),
    'gantrycd.explainSubject': (subject?: string) => explainSubject(parts, subject),
    'gantrycd.rename': (name?: unknown) => renameAtCursor(session, name),
    'gantrycd.ignoreUnreached': () => ignoreUnreached(session),
    'gantrycd.showReferences': (uri: string, position: Position, locations: Location[]) =>
      showReferences(session, uri, position, locations),
    'gantrycd.tree.refresh': () => tree.refresh(),
    'gantrycd.tree.open': (node: Node) => openNode(session, node),
    'gantrycd.tree.explain': (node: Node) => explainNode(parts, node),
  };
  return Object.entries(commands).map(([name, run]) => vscode.commands.registerCommand(name, run));
}

/**
 * Runs `gantrycd.refresh` for the active file's repository. If there is no active file and several folders are open,
 * the user is asked to pick one.
 */
async function refresh(session: Session, action: string, argument: object): Promise<unknown> {
  const folders = vscode.workspace.workspaceFolders ?? [];
  let uri = findActiveFile() ?? folders[0]?.uri;
  if (findActiveFile() === undefined && folders.length > 1) {
    uri = (await vscode.window.showWorkspaceFolderPick({ placeHolder: `Where do you want to ${action}?` }))?.uri;
    if (uri === undefined) {
      return undefined;
    }
  }
  return session.execute('gantrycd.refresh', action, { ...argument, uri: uri?.toString() });
}

/** Returns the active file if the server can assign it to a repository: it's in an open folder, or it's an HCL file. */
function findActiveFile(): vscode.Uri | undefined {
  const uri = vscode.window.activeTextEditor?.document.uri;
  if (uri?.scheme !== 'file') {
    return undefined;
  }
  const isConfiguration = /\.(tf|tofu|tfvars|hcl)(\.json)?$/.test(uri.path);
  return isConfiguration || vscode.workspace.getWorkspaceFolder(uri) !== undefined ? uri : undefined;
}

async function explain({ session, explanations }: Parts, query: ExplainQuery): Promise<void> {
  const answer = await session.execute<Explanation>('gantrycd.explain', 'explain resources', query);
  if (answer) {
    await explanations.show(answer);
  }
}

async function explainAtCursor(parts: Parts): Promise<void> {
  const editor = vscode.window.activeTextEditor;
  if (editor?.document.uri.scheme !== 'file') {
    void vscode.window.showInformationMessage('gantrycd: Put the cursor on a resource and try again.');
    return;
  }
  const { line, character } = editor.selection.active;
  await explain(parts, { uri: editor.document.uri.toString(), position: { line, character } });
}

async function explainSubject(parts: Parts, given?: string): Promise<void> {
  const subject =
    given ??
    (await vscode.window.showInputBox({
      title: 'Explain a Resource',
      prompt: 'An address, STACK/ADDRESS, an ARN, the ID in an identity tag, or FILE:LINE',
      placeHolder: 'aws_sqs_queue.orders',
    }));
  if (subject?.trim()) {
    await explain(parts, { subject: subject.trim() });
  }
}

async function explainNode(parts: Parts, { item }: Node): Promise<void> {
  if (item.location !== null) {
    await explain(parts, { uri: item.location.uri, position: item.location.range.start });
  }
}

/** Adds an ignore comment to every resource in the active file that the stack's `default_tags` don't reach. */
async function ignoreUnreached(session: Session): Promise<void> {
  if (session.running === undefined) {
    session.warnUnable('ignore these resources');
    return;
  }
  const uri = vscode.window.activeTextEditor?.document.uri;
  const start = new vscode.Range(0, 0, 0, 0);
  // The last argument is the number of actions whose edits VS Code should resolve.
  const actions =
    uri &&
    (await vscode.commands.executeCommand<vscode.CodeAction[]>(
      'vscode.executeCodeActionProvider',
      uri,
      start,
      IGNORE_UNREACHED,
      1,
    ));
  const action = actions?.[0];
  if (action === undefined) {
    void vscode.window.showInformationMessage('gantrycd: Found no resource to ignore in this file.');
  } else if (action.edit === undefined || !(await vscode.workspace.applyEdit(action.edit))) {
    void vscode.window.showWarningMessage('gantrycd: The file has changed. Try again.');
  }
}

async function showReferences(session: Session, uri: string, position: Position, locations: Location[]): Promise<void> {
  const converter = session.running?.protocol2CodeConverter;
  if (converter !== undefined) {
    await vscode.commands.executeCommand(
      'editor.action.showReferences',
      converter.asUri(uri),
      converter.asPosition(position),
      locations.map(it => converter.asLocation(it)),
    );
  }
}

async function openNode(session: Session, { item }: Node): Promise<void> {
  const converter = session.running?.protocol2CodeConverter;
  if (item.location !== null && converter !== undefined) {
    const { uri, range } = converter.asLocation(item.location);
    await vscode.window.showTextDocument(uri, { selection: new vscode.Range(range.start, range.start) });
  }
}
