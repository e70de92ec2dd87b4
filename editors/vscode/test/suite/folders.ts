// Tests a multi-root workspace, in which one window has several folders open.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { expectDiagnostics, extension, formatTree, serverProcesses, type Test, waitUntil } from '../tools';

export const folders: Test[] = [
  [
    'all folders share one server and one Stacks view',
    async () => {
      assert.equal(vscode.workspace.workspaceFolders?.length, 2);
      await waitUntil('the status', () => /6 stacks {2}\$\(copy\) 2 duplicates/.test(extension().status.text));
      assert.equal(serverProcesses().length, 1);
      await expectDiagnostics('emulators/bob/providers.tf', ['Error malformed-realm 22:45-22:59']);
      await expectDiagnostics('live/legacy/main.tf', ['Error duplicate-identity 4:1-4:44']);
      assert.equal(
        (await formatTree(2)).replace(/^Compared .*\n( {2}.*\n)*/gm, ''),
        [
          'Duplicates 2',
          '  aws_kms_alias app (arn:aws:kms:eu-west-1:000000000000:alias/app)',
          '  aws_s3_bucket example-shop-uploads-eu-west-1 (arn:aws:s3:::example-shop-uploads-eu-west-1)',
          'Stacks 6',
          '  emulators/alice 5 resources',
          '  emulators/bob 5 resources',
          '  live/account 17 resources',
          '  live/legacy 5 resources',
          '  live/orders 9 resources',
          '  live/web 18 resources',
          '',
        ].join('\n'),
      );
    },
  ],
  [
    'removing a folder removes its stacks',
    async () => {
      assert.ok(vscode.workspace.updateWorkspaceFolders(1, 1));
      await waitUntil('the status', () => /2 stacks {2}\$\(copy\) 1 duplicate\b/.test(extension().status.text));
      assert.equal(serverProcesses().length, 1);
      await expectDiagnostics('live/legacy/main.tf', []);
      assert.match(await formatTree(1), /^Duplicates 1\nStacks 2\nCompared 7 of 10 resources\n$/);
    },
  ],
];
