// Runs the random steps of tests/real/editors/session.rs.

import * as assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import * as path from 'node:path';

import * as vscode from 'vscode';

import { eventually, extension, open, read, ROOT, type Test, uri, waitUntil, writeUntil } from '../tools';

interface Step {
  action: 'open' | 'edit' | 'undo' | 'save' | 'revert' | 'close' | 'delete' | 'switch';
  /** A file or a branch. */
  target: string;
  text: string;
  /** Missing if the diagnostics may differ from those of a new server. */
  expected?: string[];
}

const { executeCommand } = vscode.commands;

let signalCount = 0;

/** Waits until VS Code has reported all earlier changes on disk. It would merge them with later ones. */
async function waitForWatcher(): Promise<void> {
  const name = `signal-${++signalCount}`;
  const watcher = vscode.workspace.createFileSystemWatcher(`**/${name}`);
  let isSeen = false;
  watcher.onDidCreate(() => (isSeen = true));
  watcher.onDidChange(() => (isSeen = true));
  await writeUntil(name, name, () => isSeen);
  watcher.dispose();
}

function isReloaded({ fileName, getText }: vscode.TextDocument): boolean {
  return !fileName.startsWith(ROOT) || !fs.existsSync(fileName) || fs.readFileSync(fileName, 'utf8') === getText();
}

async function perform({ action, target, text }: Step): Promise<void> {
  switch (action) {
    case 'open':
      await open(target);
      await executeCommand('workbench.action.keepEditor');
      break;
    case 'edit':
      await waitUntil('the edit', async () => (await open(target)).edit(edit => edit.replace(new vscode.Range(0, 0, 999, 0), text)));
      return;
    case 'undo':
      await executeCommand('undo');
      break;
    case 'save':
      await executeCommand('workbench.action.files.save');
      await waitForWatcher();
      break;
    case 'revert':
      await executeCommand('workbench.action.files.revert');
      break;
    case 'close':
      await executeCommand('workbench.action.revertAndCloseActiveEditor');
      break;
    case 'delete':
      fs.rmSync(uri(target).fsPath);
      await waitForWatcher();
      break;
    case 'switch':
      execFileSync('git', ['checkout', '-qf', target], { cwd: ROOT });
      await waitForWatcher();
      break;
  }
  await waitUntil('the texts on disk', () => vscode.workspace.textDocuments.every(isReloaded));
}

function listDiagnostics(): string[] {
  const lines = vscode.languages.getDiagnostics().flatMap(([file, diagnostics]) =>
    diagnostics.map(({ range, message }) => `${path.relative(ROOT, file.fsPath)}:${range.start.line} ${message}`));
  return lines.sort();
}

export const session: Test[] = [
  [
    'after each step, the diagnostics are those of a new server',
    async () => {
      await waitUntil('the status', () => /3 stacks/.test(extension().status.text));
      await waitForWatcher();
      for (const step of JSON.parse(read('.git/steps.json')) as Step[]) {
        console.log(`[test] ${step.action} ${step.target}`);
        await perform(step);
        // The server answers after it has handled all earlier messages.
        await extension().tree.getChildren();
        if (step.expected !== undefined) {
          await eventually(() => assert.deepEqual(listDiagnostics(), step.expected));
        }
      }
    },
  ],
  [
    'an open graph follows a branch switch',
    async () => {
      await executeCommand('gantrycd.openGraph');
      for (const [target, hasHarm] of [['other', true], ['main', false]] as const) {
        await perform({ action: 'switch', target, text: '' });
        await waitUntil(`the graph of ${target}`, () => extension().graph.page?.includes('Next apply: ') === hasHarm);
      }
    },
  ],
];
