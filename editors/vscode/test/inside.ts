// Runs the tests of the extension in the extension host of a real VS Code.

import * as vscode from 'vscode';

import { accidents } from './suite/accidents';
import { across } from './suite/across';
import { applied } from './suite/applied';
import { backend } from './suite/backend';
import { beside } from './suite/beside';
import { elsewhere } from './suite/elsewhere';
import { findings } from './suite/findings';
import { folders } from './suite/folders';
import { github } from './suite/github';
import { moves } from './suite/moves';
import { names } from './suite/names';
import { repositories } from './suite/repositories';
import { server } from './suite/server';
import { session } from './suite/session';
import { terragrunt } from './suite/terragrunt';
import { upgrade } from './suite/upgrade';
import { views } from './suite/views';
import type { Test } from './tools';

const SUITES: Record<string, Test[]> = {
  one: [...findings, ...views, ...server],
  folders,
  accidents: [...accidents, ...moves, ...elsewhere],
  across: [...across, ...names],
  backend: [...backend, ...applied],
  beside,
  github,
  repositories,
  session,
  terragrunt,
  upgrade,
};
const TESTS = SUITES[process.env['GANTRYCD_SUITE'] ?? 'one'] ?? [];

/** Prints a text. The runner shows only lines with this prefix. */
function print(text: string): void {
  for (const line of text.split('\n')) {
    console.log(`[test] ${line}`);
  }
}

export async function run(): Promise<void> {
  // On a busy machine, VS Code gives up its search for `workspaceContains` after seven seconds.
  await vscode.extensions.getExtension('gantrycd.gantrycd')?.activate();
  print(`VS Code ${vscode.version}, Node ${process.version}`);
  const failures: string[] = [];
  for (const [name, run] of TESTS) {
    const start = Date.now();
    try {
      await run();
      print(`ok ${name} (${Date.now() - start} ms)`);
    } catch (error) {
      print(`FAILED ${name}`);
      failures.push(`FAILED ${name}\n${(error as Error).stack}`);
    }
  }
  // A shortened log keeps its end.
  failures.forEach(print);
  const failed = failures.length;
  print(`${TESTS.length - failed} of ${TESTS.length} tests passed`);
  if (failed > 0 || TESTS.length === 0) {
    throw new Error(`${failed} failed`);
  }
}
