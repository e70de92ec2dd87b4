// Shared helpers for the tests in `suite`, which run inside VS Code's extension host.

import * as assert from 'node:assert/strict';
import * as fs from 'node:fs';
import * as path from 'node:path';

import * as vscode from 'vscode';

import type { Exports } from '../src/extension';
import type { Node } from '../src/tree';

/** How long any wait may take, in milliseconds. This is generous enough for very slow machines. */
const TIMEOUT = 600_000;

export const ROOT = process.env['GANTRYCD_WORKSPACE'] ?? '';

/** The current test's temporary directory. */
export const SCRATCH = process.env['GANTRYCD_SCRATCH'] ?? '';

export type Test = [name: string, run: () => Promise<void>];

/** Returns the internals that the extension exposes to its tests. */
export function extension(): Exports {
  const extension = vscode.extensions.getExtension<Exports>('gantrycd.gantrycd');
  assert.ok(extension, 'the extension is not installed');
  return extension.exports;
}

export async function waitUntil(description: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = Date.now() + TIMEOUT;
  while (!(await condition())) {
    if (Date.now() > deadline) {
      throw new Error(`timeout: ${description}`);
    }
    await new Promise(done => setTimeout(done, 50));
  }
}

/** Retries assertions until they pass, because diagnostics, the status and the tree all update asynchronously. */
export async function eventually(assertions: () => unknown): Promise<void> {
  const holds = () => Promise.resolve().then(assertions).then(() => true, () => false);
  // On timeout, run the assertions once more, since their failure is more informative than a timeout error.
  await waitUntil('the assertions', holds).catch(assertions);
}

export function uri(file: string): vscode.Uri {
  return vscode.Uri.file(path.join(ROOT, file));
}

export function read(file: string): string {
  return fs.readFileSync(path.join(ROOT, file), 'utf8');
}

export function write(file: string, text: string): void {
  fs.writeFileSync(path.join(ROOT, file), text);
}

/** Rewrites a file until `hasReacted` returns true, because we can't tell when VS Code starts watching files. */
export async function writeUntil(
  file: string,
  text: string,
  hasReacted: () => boolean | Promise<boolean>,
): Promise<void> {
  await waitUntil(`a reaction to ${file}`, async () => {
    write(file, text);
    await new Promise(done => setTimeout(done, 1000));
    return hasReacted();
  });
}

/** Opens a file and places the cursor at a one-based line and character. */
export async function open(file: string, line = 1, character = 1): Promise<vscode.TextEditor> {
  const position = new vscode.Position(line - 1, character - 1);
  const selection = new vscode.Range(position, position);
  return vscode.window.showTextDocument(await vscode.workspace.openTextDocument(uri(file)), { selection });
}

/** Returns a file's diagnostics as sorted `SEVERITY CODE START-END` strings, with one-based positions. */
export function diagnostics(file: string): string[] {
  const format = ({ line, character }: vscode.Position) => `${line + 1}:${character + 1}`;
  const lines = vscode.languages.getDiagnostics(uri(file)).map(({ severity, code, range }) => {
    const value = typeof code === 'object' ? code.value : code;
    return `${vscode.DiagnosticSeverity[severity]} ${value} ${format(range.start)}-${format(range.end)}`;
  });
  return lines.sort();
}

/** Waits until a file has exactly these diagnostics. */
export async function expectDiagnostics(file: string, expected: string[]): Promise<void> {
  await eventually(() => assert.deepEqual(diagnostics(file), expected));
}

/** Returns the code actions of one kind, waiting for at least one because there are none while extensions start. */
export async function codeActions(
  document: vscode.Uri,
  range: vscode.Range,
  kind: string,
): Promise<vscode.CodeAction[]> {
  let actions: vscode.CodeAction[] = [];
  await waitUntil(`an action of kind ${kind}`, async () => {
    actions = await vscode.commands.executeCommand('vscode.executeCodeActionProvider', document, range, kind, 20);
    return actions.length > 0;
  });
  return actions;
}

/**
 * Applies the first code action whose title starts with `title`. This retries, because the action comes back without an
 * edit if the workspace changes during the request.
 */
export async function applyAction(document: vscode.Uri, range: vscode.Range, kind: string, title = ''): Promise<void> {
  await eventually(async () => {
    const actions = await codeActions(document, range, kind);
    const edit = actions.find(it => it.title.startsWith(title))?.edit;
    assert.ok(edit, actions.map(it => it.title).join(', '));
    assert.ok(await vscode.workspace.applyEdit(edit));
  });
}

type ShowMessage = 'showErrorMessage' | 'showWarningMessage' | 'showInformationMessage';

/**
 * Returns the notifications that the extension shows through `method` during `run`. `answer` returns the title of the
 * button to click in the first one.
 */
export async function collectMessages(
  method: ShowMessage,
  run: (messages: string[]) => Promise<void>,
  answer: () => string | undefined = () => undefined,
): Promise<string[]> {
  // The tests share `vscode.window` with the extension, so replacing the method intercepts its calls.
  const window = vscode.window as unknown as Record<ShowMessage, unknown>;
  const original = window[method];
  const messages: string[] = [];
  window[method] = async (text: string, ...buttons: string[]) => {
    messages.push(text);
    const button = messages.length === 1 ? answer() : undefined;
    return buttons.find(it => it === button);
  };
  try {
    await run(messages);
  } finally {
    window[method] = original;
  }
  return messages;
}

/** Returns the PIDs of the running servers that this extension host started. */
export function serverProcesses(): number[] {
  const isServer = (id: string) => {
    try {
      const status = fs.readFileSync(`/proc/${id}/status`, 'utf8');
      return (
        /^Name:\tgantrycd-ls$/m.test(status) &&
        new RegExp(`^PPid:\t${process.pid}$`, 'm').test(status) &&
        !/^State:\tZ/m.test(status)
      );
    } catch {
      // The process exited after we listed it.
      return false;
    }
  };
  return fs.readdirSync('/proc').filter(name => /^\d+$/.test(name) && isServer(name)).map(Number);
}

/** Renders the Stacks view as indented text, `depth` levels deep. */
export async function formatTree(depth: number, parent?: Node, indent = ''): Promise<string> {
  const { tree } = extension();
  let lines = '';
  for (const node of await tree.getChildren(parent)) {
    const item = tree.getTreeItem(node);
    lines += `${indent}${item.label} ${item.description}\n`;
    if (depth > 1 && item.collapsibleState !== vscode.TreeItemCollapsibleState.None) {
      lines += await formatTree(depth - 1, node, `${indent}  `);
    }
  }
  return lines;
}
