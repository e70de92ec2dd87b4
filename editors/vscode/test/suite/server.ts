// Tests how the extension finds, starts and restarts the server, and what it reports when that fails.

import * as assert from 'node:assert/strict';
import * as fs from 'node:fs';
import * as path from 'node:path';

import * as vscode from 'vscode';

import { findServer, isOlder } from '../../src/server';
import { collectMessages, diagnostics, extension, SCRATCH, serverProcesses, type Test, uri, waitUntil } from '../tools';

const extensionPath = () => vscode.extensions.getExtension('gantrycd.gantrycd')?.extensionPath ?? '';

const settings = () => vscode.workspace.getConfiguration('gantrycd.server');

/** Sets `gantrycd.server.path` during `run`. */
async function withServerPath(file: string, run: () => Promise<void>): Promise<void> {
  await settings().update('path', file, vscode.ConfigurationTarget.Workspace);
  try {
    await run();
  } finally {
    await settings().update('path', undefined, vscode.ConfigurationTarget.Workspace);
  }
}

/** Writes a shell script and returns its path. */
function writeScript(name: string, text: string, mode = 0o755): string {
  const file = path.join(SCRATCH, name);
  fs.writeFileSync(file, `#!/bin/sh\n${text}\n`, { mode });
  return file;
}

function readLog(): string {
  const logs = path.join(SCRATCH, 'data/logs');
  const files = fs.readdirSync(logs, { recursive: true, encoding: 'utf8' });
  const logFiles = files.filter(it => path.basename(it) === 'gantrycd.log');
  return logFiles.map(it => fs.readFileSync(path.join(logs, it), 'utf8')).join('');
}

/** Waits until exactly one server is running, and returns its PID. */
async function serverProcess(): Promise<number> {
  await waitUntil('one server', () => extension().isRunning() && serverProcesses().length === 1);
  return serverProcesses()[0] ?? 0;
}

/** Returns the extension's version, which is also that of the bundled server. */
function ownVersion(): string {
  const manifest = fs.readFileSync(path.join(extensionPath(), 'package.json'), 'utf8');
  return (JSON.parse(manifest) as { version: string }).version;
}

export const server: Test[] = [
  [
    'the configured server is preferred, then the bundled one, then the one on the PATH',
    async () => {
      const own = path.join(extensionPath(), 'server/gantrycd-ls');
      const directory = fs.mkdtempSync(path.join(SCRATCH, 'path-'));
      const onPath = path.join(directory, 'gantrycd-ls');
      fs.copyFileSync(own, onPath);
      const originalPath = process.env['PATH'];
      const relative = path.relative(process.cwd(), directory);
      try {
        process.env['PATH'] = ['', relative, '/nowhere', directory, originalPath].join(path.delimiter);
        const version = ownVersion();
        assert.deepEqual(await findServer(onPath, extensionPath()), { command: onPath, version });
        assert.deepEqual(await findServer('', extensionPath()), { command: own, version });
        assert.deepEqual(await findServer('', '/nowhere'), { command: onPath, version });
        // Relative `PATH` entries are skipped, because they could point into the workspace.
        process.env['PATH'] = ['', relative].join(path.delimiter);
        assert.deepEqual(await findServer('', '/nowhere'), {
          problem:
            'gantrycd-ls was not found. ' +
            'This extension package has no server for linux-x64, and there is none on the PATH.',
        });
      } finally {
        process.env['PATH'] = originalPath;
      }
    },
  ],
  [
    'versions are compared numerically',
    async () => {
      assert.deepEqual(
        ['0.0.9', '0.1.0', '0.1.0-rc.1', '0.2.0', '0.10.0', '1.0.0'].filter(it => isOlder(it, '0.2.0')),
        ['0.0.9', '0.1.0', '0.1.0-rc.1'],
      );
    },
  ],
  [
    'gantrycd.trace.server enables logging of LSP messages',
    async () => {
      await serverProcess();
      const hover = async () => {
        await vscode.commands.executeCommand(
          'vscode.executeHoverProvider',
          uri('live/web/data.tf'),
          new vscode.Position(1, 5),
        );
      };
      const requests = () => readLog().match(/Sending request 'textDocument\/hover/g)?.length ?? 0;
      await hover();
      assert.equal(requests(), 0);
      const trace = vscode.workspace.getConfiguration('gantrycd.trace');
      await trace.update('server', 'messages', vscode.ConfigurationTarget.Global);
      await waitUntil('a request in the log', async () => {
        await hover();
        return requests() > 0;
      });
      await trace.update('server', undefined, vscode.ConfigurationTarget.Global);
    },
  ],
  [
    'a killed server restarts, and its diagnostics and status return',
    async () => {
      const before = await serverProcess();
      process.kill(before, 'SIGKILL');
      await waitUntil('a new server', () => extension().isRunning() && serverProcesses().some(it => it !== before));
      await waitUntil('diagnostics', () => diagnostics('live/legacy/main.tf').length > 0);
      await waitUntil('the status', () => /8 stacks/.test(extension().status.text));
    },
  ],
  [
    'the restart command replaces the server',
    async () => {
      const before = await serverProcess();
      await vscode.commands.executeCommand('gantrycd.restartServer');
      assert.notEqual(await serverProcess(), before);
      // Concurrent restarts are queued, so only one server is left running.
      await Promise.all([1, 2, 3].map(() => vscode.commands.executeCommand('gantrycd.restartServer')));
      await serverProcess();
    },
  ],
  [
    'an invalid gantrycd.server.path is reported, and removing it restarts the server',
    async () => {
      const messages = await collectMessages('showErrorMessage', async messages => {
        await withServerPath('/nowhere/gantrycd-ls', async () => {
          await waitUntil('the message', () => messages.length > 0);
          await waitUntil('the warning', () => /^\$\(warning\)/.test(extension().status.text));
          await waitUntil('the end of the server', () => serverProcesses().length === 0);
        });
        await serverProcess();
      });
      assert.deepEqual(messages, [
        'The gantrycd.server.path setting points to /nowhere/gantrycd-ls, which is not a file.',
      ]);
    },
  ],
  [
    'a server that is older than the extension is reported',
    async () => {
      const old = writeScript('old', 'echo gantrycd-ls 0.7.0');
      const messages = await collectMessages('showErrorMessage', async messages => {
        await withServerPath(old, () => waitUntil('the message', () => messages.length > 0));
        await serverProcess();
      });
      assert.deepEqual(messages, [`${old} is gantrycd-ls 0.7.0. Upgrade it to ${ownVersion()} or later.`]);
    },
  ],
  [
    'a server that does not start, or that is another program, is reported',
    async () => {
      const cases = [
        [writeScript('locked', '', 0o644), 'cannot be started: the file is not executable.'],
        [writeScript('failing', 'echo no libraries >&2; exit 3'), 'cannot be started: no libraries.'],
        [
          writeScript('other', 'echo something-else 1.2.3'),
          'is not gantrycd-ls. Running it with --version printed "something-else 1.2.3".',
        ],
      ] as const;
      for (const [file, problem] of cases) {
        const messages = await collectMessages('showErrorMessage', async messages => {
          await withServerPath(file, () => waitUntil('the message', () => messages.length > 0));
          await serverProcess();
        });
        assert.deepEqual(messages, [`${file} ${problem}`]);
      }
    },
  ],
  [
    'Try Again finds a server that was installed in the meantime',
    async () => {
      const directory = fs.mkdtempSync(path.join(SCRATCH, 'late-'));
      const file = path.join(directory, 'gantrycd-ls');
      const install = () => {
        fs.symlinkSync(path.join(extensionPath(), 'server/gantrycd-ls'), file);
        return 'Try Again';
      };
      const run = async (messages: string[]) => {
        await withServerPath(file, async () => {
          await waitUntil('the message', () => messages.length > 0);
          await serverProcess();
          assert.equal(fs.readFileSync(`/proc/${serverProcesses()[0]}/cmdline`, 'utf8').split('\0')[0], file);
        });
        await serverProcess();
      };
      const messages = await collectMessages('showErrorMessage', run, install);
      assert.deepEqual(messages, [`The gantrycd.server.path setting points to ${file}, which is not a file.`]);
    },
  ],
];
