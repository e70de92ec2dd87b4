// Helpers for the tests that run inside the editor.

import * as assert from 'node:assert/strict';
import * as fs from 'node:fs';
import * as path from 'node:path';

import * as vscode from 'vscode';

import type { Exports } from '../src/extension';
import type { Node } from '../src/tree';

/** Time limit for anything, in milliseconds. It allows for very slow machines. */
const TIMEOUT = 600_000;

export const ROOT = process.env['GANTRYCD_WORKSPACE'] ?? '';

/** A temporary directory of the test. */
export const SCRATCH = process.env['GANTRYCD_SCRATCH'] ?? '';

export type Test = [name: string, run: () => Promise<void>];

/** What the extension exports for tests. */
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

/** Repeats assertions until they hold. Diagnostics, the status and the tree each arrive at their own time. */
export async function eventually(assertions: () => unknown): Promise<void> {
  const holds = () => Promise.resolve().then(assertions).then(() => true, () => false);
  // After the timeout, the failure of an assertion says more.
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

/** Writes a file again and again until the server reacts. VS Code starts to watch files at an unknown time. */
export async function writeUntil(file: string, text: string, hasReacted: () => boolean | Promise<boolean>): Promise<void> {
  await waitUntil(`a reaction to ${file}`, async () => {
    write(file, text);
    await new Promise(done => setTimeout(done, 1000));
    return hasReacted();
  });
}

/** Opens a file with the cursor at a line and character, both counted from 1. */
export async function open(file: string, line = 1, character = 1): Promise<vscode.TextEditor> {
  const position = new vscode.Position(line - 1, character - 1);
  const selection = new vscode.Range(position, position);
  return vscode.window.showTextDocument(await vscode.workspace.openTextDocument(uri(file)), { selection });
}

/** The diagnostics of a file as `SEVERITY CODE START-END`, sorted. Positions are counted from 1. */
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

/** The code actions of a kind. Waits for the first, since VS Code returns none while extensions start. */
export async function codeActions(document: vscode.Uri, range: vscode.Range, kind: string): Promise<vscode.CodeAction[]> {
  let actions: vscode.CodeAction[] = [];
  await waitUntil(`an action of kind ${kind}`, async () => {
    actions = await vscode.commands.executeCommand('vscode.executeCodeActionProvider', document, range, kind, 20);
    return actions.length > 0;
  });
  return actions;
}

/** Applies the first action whose title starts like this. It has no edit if a change overtakes its request. */
export async function applyAction(document: vscode.Uri, range: vscode.Range, kind: string, title = ''): Promise<void> {
  await eventually(async () => {
    const actions = await codeActions(document, range, kind);
    const edit = actions.find(it => it.title.startsWith(title))?.edit;
    assert.ok(edit, actions.map(it => it.title).join(', '));
    assert.ok(await vscode.workspace.applyEdit(edit));
  });
}

type ShowMessage = 'showErrorMessage' | 'showWarningMessage' | 'showInformationMessage';

/** Returns the messages that the extension shows during `run`. `answer` names the button to press in the first. */
export async function collectMessages(
  method: ShowMessage,
  run: (messages: string[]) => Promise<void>,
  answer: () => string | undefined = () => undefined,
): Promise<string[]> {
  // The tests run as a part of the extension, so both use the same `vscode.window`.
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

/** The process ids of the servers that this extension host has started. */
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
      // The process has ended.
      return false;
    }
  };
  return fs.readdirSync('/proc').filter(name => /^\d+$/.test(name) && isServer(name)).map(Number);
}

/** The tree of stacks as indented text, down to a depth. */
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
