// The entry point for the tests that run inside VS Code's extension host. `GANTRYCD_SUITE` selects a suite, whose tests
// run in order in a single window.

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

/** Prints each line with the `[test]` prefix, which inside.mjs requires in order to relay it. */
function print(text: string): void {
  for (const line of text.split('\n')) {
    console.log(`[test] ${line}`);
  }
}

export async function run(): Promise<void> {
  // Activate explicitly, because VS Code abandons its `workspaceContains` search after seven seconds, which isn't
  // always enough on a busy machine.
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
  // Print the failures last, so that they survive if the start of the log is truncated.
  failures.forEach(print);
  const failed = failures.length;
  print(`${TESTS.length - failed} of ${TESTS.length} tests passed`);
  if (failed > 0 || TESTS.length === 0) {
    throw new Error(`${failed} failed`);
  }
}
