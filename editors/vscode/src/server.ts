// Locates the gantrycd-ls binary and checks that it isn't older than the extension.

import { execFile } from 'node:child_process';
import { constants, promises as fs } from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { promisify } from 'node:util';

import { version as extensionVersion } from '../package.json';

/** How long to wait for `gantrycd-ls --version`, in milliseconds. */
const VERSION_TIMEOUT = 15_000;

/** Either a usable server, or an error message to show the user. */
export type FindResult = { command: string; version: string } | { problem: string };

/**
 * Finds the server at the path in `setting`. If the setting is empty, looks for the bundled server and then searches
 * the `PATH`.
 */
export async function findServer(setting: string, extensionPath: string): Promise<FindResult> {
  if (setting !== '') {
    const command = setting.replace(/^~(?=[/\\])/, os.homedir());
    return (await isFile(command))
      ? checkVersion(command)
      : { problem: `The gantrycd.server.path setting points to ${command}, which is not a file.` };
  }
  const name = process.platform === 'win32' ? 'gantrycd-ls.exe' : 'gantrycd-ls';
  // Skip relative `PATH` entries, which would let an untrusted workspace supply its own binary.
  const directories = (process.env['PATH'] ?? '').split(path.delimiter).filter(it => path.isAbsolute(it));
  for (const directory of [path.join(extensionPath, 'server'), ...directories]) {
    const command = path.join(directory, name);
    if ((await isFile(command)) && (await isExecutable(command))) {
      return checkVersion(command);
    }
  }
  return {
    problem:
      'gantrycd-ls was not found. This extension package has no server for ' +
      `${process.platform}-${process.arch}, and there is none on the PATH.`,
  };
}

async function checkVersion(command: string): Promise<FindResult> {
  let output: string;
  try {
    const { stdout } = await promisify(execFile)(command, ['--version'], {
      timeout: VERSION_TIMEOUT,
      windowsHide: true,
    });
    output = stdout.trim();
  } catch (error) {
    return { problem: `${command} cannot be started: ${describe(error)}.` };
  }
  const version = /^gantrycd-ls (\d+\.\d+\.\d+\S*)$/.exec(output)?.[1];
  if (version === undefined) {
    return { problem: `${command} is not gantrycd-ls. Running it with --version printed "${output.slice(0, 80)}".` };
  }
  if (isOlder(version, extensionVersion)) {
    return { problem: `${command} is gantrycd-ls ${version}. Upgrade it to ${extensionVersion} or later.` };
  }
  return { command, version };
}

export function isOlder(version: string, other: string): boolean {
  return version.localeCompare(other, 'en', { numeric: true }) < 0;
}

function describe(error: unknown): string {
  const { killed, code, stderr, message } = error as NodeJS.ErrnoException & { killed?: boolean; stderr?: string };
  if (killed === true) {
    return 'it is not responding';
  }
  if (code === 'EACCES') {
    return 'the file is not executable';
  }
  return (stderr?.trim() || message).split('\n', 1)[0] ?? '';
}

async function isFile(file: string): Promise<boolean> {
  return fs.stat(file).then(it => it.isFile(), () => false);
}

async function isExecutable(file: string): Promise<boolean> {
  return fs.access(file, constants.X_OK).then(() => true, () => false);
}
