// The commands of the command palette, the views and the code lenses.

import * as vscode from 'vscode';
import type { Location, Position } from 'vscode-languageclient/node';

import type { Explanations } from './explain';
import type { GraphPanel } from './graph';
import type { Explanation } from './protocol';
import { renameAtCursor } from './rename';
import type { Session } from './session';
import type { Node, StackTree } from './tree';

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
    'gantrycd.ignoreUnreached': () => ignoreUnreached(),
    'gantrycd.showReferences': (uri: string, position: Position, locations: Location[]) =>
      showReferences(session, uri, position, locations),
    'gantrycd.tree.refresh': () => tree.refresh(),
    'gantrycd.tree.open': (node: Node) => openNode(session, node),
    'gantrycd.tree.explain': (node: Node) => explainNode(parts, node),
  };
  return Object.entries(commands).map(([name, run]) => vscode.commands.registerCommand(name, run));
}

/** Runs `gantrycd.refresh` for the repository of the active file. Without one, the user picks among several folders. */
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

/** A file outside of all folders belongs to a workspace of the server only if it is configuration. */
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

/** Adds an ignore comment to every resource of the open file that the stack's `default_tags` do not reach. */
async function ignoreUnreached(): Promise<void> {
  const document = vscode.window.activeTextEditor?.document;
  const diagnostics = document === undefined ? [] : vscode.languages.getDiagnostics(document.uri);
  const unreached = diagnostics.find(
    it =>
      codeOf(it) === 'declaration-does-not-reach' ||
      (it.source === 'gantrycd' && it.message.includes('does not reach')),
  );
  if (document === undefined || unreached === undefined) {
    void vscode.window.showInformationMessage('gantrycd: default_tags reach every resource in this file.');
    return;
  }
  const actions = await vscode.commands.executeCommand<vscode.CodeAction[]>(
    'vscode.executeCodeActionProvider',
    document.uri,
    unreached.range,
    vscode.CodeActionKind.QuickFix.value,
    20,
  );
  const findFix = (title: string) => actions.find(it => it.title.startsWith(title) && it.edit !== undefined);
  // The server offers "Ignore all …" only if there are several resources.
  const fix = findFix('Ignore all ') ?? findFix('Ignore ');
  if (fix?.edit === undefined || !(await vscode.workspace.applyEdit(fix.edit))) {
    void vscode.window.showWarningMessage('gantrycd: The file has changed. Try again.');
  }
}

function codeOf({ code }: vscode.Diagnostic): unknown {
  return typeof code === 'object' ? code.value : code;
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
