// Tests the status bar, the Stacks view, explanations and the stack graph.

import * as assert from 'node:assert/strict';
import * as path from 'node:path';

import * as vscode from 'vscode';

import { restrictPage } from '../../src/graph';
import { chooseCommand, formatAge, formatText } from '../../src/status';
import type { Node } from '../../src/tree';
import { collectMessages, eventually, extension, formatTree, open, ROOT, type Test, uri, waitUntil } from '../tools';

const NO_INDEX = { state: 'off', since: null, answered_at: null } as const;

/** Finds a node in the Stacks view by following a path of labels from the root. */
async function findNode(...labels: string[]): Promise<Node> {
  let found: Node | undefined;
  for (const label of labels) {
    const nodes: Node[] = await extension().tree.getChildren(found);
    found = nodes.find(it => it.item.label === label);
    assert.ok(found, `${label} among ${nodes.map(it => it.item.label)}`);
  }
  assert.ok(found);
  return found;
}

const explanationEditor = () =>
  vscode.window.visibleTextEditors.find(it => it.document.uri.scheme === 'gantrycd-explain');

export const views: Test[] = [
  [
    'the status bar shows the number of stacks, duplicates and findings',
    async () => {
      const { status } = extension();
      await eventually(() => {
        // The resource total varies, because a file that an earlier test deleted may still be open.
        assert.match(status.text, /^\$\(layers\) 8 stacks {2}\$\(copy\) 2 duplicates$/);
        assert.match((status.tooltip as vscode.MarkdownString).value, /^5 errors, 0 warnings/m);
        assert.match((status.tooltip as vscode.MarkdownString).value, /^Compared 45 of 5\d resources\n- Invalid/m);
        assert.equal(status.backgroundColor, undefined);
      });
    },
  ],
  [
    'a breaking change appears in the status bar and the Stacks view',
    async () => {
      const { status } = extension();
      const editor = await open('live/legacy/main.tf');
      await editor.edit(edit => edit.insert(new vscode.Position(4, 12), 'new-'));
      await waitUntil('the harm', () => status.text.startsWith('$(error) next apply: 1 deletion'));
      await eventually(() => findNode('Next apply', 'live/legacy: bucket customer_uploads'));
      await vscode.commands.executeCommand('workbench.action.revertAndCloseActiveEditor');
      await waitUntil('the end of the harm', () => status.text.startsWith('$(layers)'));
    },
  ],
  [
    'the status bar omits zero counts, and warns if the server has stopped',
    async () => {
      const running = { is: 'running', version: '0.1.0' } as const;
      const coverage = { compared: 0, total: 0, stacksWithoutState: 0, gaps: [] };
      const counts = { stacks: 1, duplicates: 0, unreadable: 0, errors: 0, warnings: 0, tree: 1 };
      const status = { ...counts, coverage, index: NO_INDEX, oldestState: null };
      const now = Date.parse('2026-03-01T12:00:00Z');
      const ago = (hours: number) => now / 1000 - hours * 3600;
      // Clock skew can put a timestamp in the future.
      const ages = [1.5, 47, 49, -2].map(hours => formatAge(ago(hours), now));
      assert.deepEqual(ages, ['90 min', '47 h', '2 d', '0 min']);
      const texts = [
        formatText({ is: 'starting' }, undefined),
        formatText(running, { ...status, stacks: 0, loading: true }),
        formatText(running, { ...status, loading: true }),
        formatText(running, { ...status, loading: false, duplicates: 1, unreadable: 2 }),
        formatText(running, { ...status, loading: false, oldestState: ago(1.5) }),
        formatText({ is: 'stopped', why: '' }, { ...status, loading: false }),
        formatText(running, { ...status, loading: false, failure: 'no thread' }),
      ];
      assert.deepEqual(texts, [
        '$(loading~spin) gantrycd',
        '$(loading~spin) gantrycd',
        '$(loading~spin) 1 stack',
        '$(layers) 1 stack  $(copy) 1 duplicate  $(circle-slash) 2 unreadable',
        '$(layers) 1 stack',
        '$(warning) gantrycd',
        '$(warning) gantrycd: analysis failed',
      ]);
    },
  ],
  [
    'the status bar counts stacks without state, and clicking it fetches their state',
    async () => {
      const running = { is: 'running', version: '0.1.0' } as const;
      const coverage = { compared: 0, total: 0, stacksWithoutState: 128, gaps: [] };
      const counts = { stacks: 128, duplicates: 0, unreadable: 0, errors: 1, warnings: 0, tree: 1 };
      const status = { ...counts, coverage, index: NO_INDEX, oldestState: null, loading: false };
      assert.equal(formatText(running, status), '$(layers) 128 stacks  $(cloud-download) 128 without state');
      assert.equal(formatText(running, { ...status, harm: '1 failure' }), '$(error) next apply: 1 failure');
      const clicks = [{}, { oldestState: 1, errors: 0 }, { oldestState: 1 }, { loading: true }];
      assert.deepEqual(
        clicks.map(change => chooseCommand(running, { ...status, ...change })),
        ['gantrycd.refreshState', 'gantrycd.refreshState', 'gantrycd.showFindings', 'gantrycd.showFindings'],
      );
      assert.equal(chooseCommand(running, { ...status, harm: '1 failure' }), 'gantrycd.showFindings');

      // In the Stacks view, clicking something that wasn't checked also fetches, but only if that would help.
      const { tree } = extension();
      const [gap] = await tree.getChildren(await findNode('Compared'));
      assert.ok(gap);
      assert.equal(tree.getTreeItem(gap).command, undefined);
      const { command } = tree.getTreeItem({ ...gap, item: { ...gap.item, refresh: { stacks: 'all' } } });
      assert.deepEqual(command?.arguments, [{ stacks: 'all' }]);
      assert.ok((await vscode.commands.getCommands()).includes(command.command));
    },
  ],
  [
    'the Stacks view lists duplicates and stacks',
    async () => {
      const [lists, coverage] = (await formatTree(2)).split('Compared ');
      assert.match(
        coverage ?? '',
        /^45 of 5\d resources\n(.*\n)* {2}Invalid gantrycd tag \(stack `emulators\/bob`\), so 3 resources/,
      );
      assert.equal(
        lists,
        [
          'Duplicates 2',
          '  aws_kms_alias app (arn:aws:kms:eu-west-1:000000000000:alias/app)',
          '  aws_s3_bucket example-shop-uploads-eu-west-1 (arn:aws:s3:::example-shop-uploads-eu-west-1)',
          'Stacks 8',
          '  emulators/alice 5 resources',
          '  emulators/bob 5 resources',
          '  live/account 17 resources',
          '  live/legacy 5 resources',
          '  live/orders 9 resources',
          '  live/web 18 resources',
          '  other-clouds/azure 2 resources',
          '  other-clouds/google 2 resources',
          '',
        ].join('\n'),
      );
      assert.equal(
        await formatTree(3, await findNode('Stacks', 'live/orders')),
        [
          'With identity 6',
          '  aws_db_instance.orders arn:aws:rds:eu-west-1:111122223333:db:orders',
          '  aws_db_subnet_group.orders arn:aws:rds:eu-west-1:111122223333:subgrp:orders',
          '  aws_security_group.database arn:aws:ec2:eu-west-1:111122223333:security-group/sg-094496345180045fc',
          '  aws_sqs_queue.dead arn:aws:sqs:eu-west-1:111122223333:orders-dead',
          '  aws_sqs_queue.orders arn:aws:sqs:eu-west-1:111122223333:orders',
          '  aws_vpc_security_group_ingress_rule.postgres ' +
            'arn:aws:ec2:eu-west-1:111122223333:security-group-rule/sgr-08f8859e1ab268373',
          'Reads from 1 stack',
          '  live/web 1 data source',
          '    data.aws_security_group.web reads aws_security_group.web',
          'Uses objects from 1 stack',
          '  live/web 1 use',
          '    aws_vpc_security_group_ingress_rule.postgres uses aws_security_group.web ' +
            'in referenced_security_group_id',
          '',
        ].join('\n'),
      );
    },
  ],
  [
    'clicking a resource in the Stacks view opens its source',
    async () => {
      const node = await findNode('Duplicates', 'aws_s3_bucket', 'aws_s3_bucket.customer_uploads');
      const { command } = extension().tree.getTreeItem(node);
      assert.ok(command);
      await vscode.commands.executeCommand(command.command, ...(command.arguments ?? []));
      await eventually(() => {
        const editor = vscode.window.activeTextEditor;
        assert.equal(editor?.document.uri.fsPath, uri('live/legacy/main.tf').fsPath);
        assert.deepEqual(editor?.selection.start, new vscode.Position(3, 0));
      });
    },
  ],
  [
    'the Stacks view updates after an edit',
    async () => {
      let changes = 0;
      const listener = extension().tree.onDidChangeTreeData(() => (changes += 1));
      const { document } = await open('live/legacy/main.tf', 4);
      const edit = new vscode.WorkspaceEdit();
      edit.insert(document.uri, new vscode.Position(3, 0), '# gantrycd:resource-identity: ignore=true\n');
      await vscode.workspace.applyEdit(edit);
      await waitUntil('a change', () => changes > 0);
      await waitUntil('one duplicate', async () => (await findNode('Duplicates')).item.description === '1');
      await vscode.commands.executeCommand('workbench.action.files.revert');
      await waitUntil('two duplicates again', async () => (await findNode('Duplicates')).item.description === '2');
      listener.dispose();
    },
  ],
  [
    'an explanation opens beside the source, and its locations are links',
    async () => {
      await open('live/web/data.tf', 3, 5);
      await vscode.commands.executeCommand('gantrycd.explainResource');
      await waitUntil('the explanation', () => explanationEditor() !== undefined);
      const document = explanationEditor()?.document;
      assert.match(
        document?.getText() ?? '',
        /^`data\.aws_acm_certificate\.wildcard` in stack `live\/web`\n─+\n {2}reads /,
      );
      await eventually(async () => {
        const links = await vscode.commands.executeCommand<vscode.DocumentLink[]>(
          'vscode.executeLinkProvider',
          document?.uri,
        );
        const targets = links.map(it => `${path.relative(ROOT, it.target?.fsPath ?? '')}#${it.target?.fragment}`);
        assert.deepEqual(targets, ['live/web/data.tf#L2,1', 'live/account/dns.tf#L7,1']);
      });
    },
  ],
  [
    'explaining an address opens its explanation, or reports that no such resource exists',
    async () => {
      await vscode.commands.executeCommand('gantrycd.explainSubject', 'live/orders/aws_sqs_queue.orders');
      await waitUntil(
        'the explanation',
        () => explanationEditor()?.document.getText().startsWith('`aws_sqs_queue.orders`') ?? false,
      );
      const messages = await collectMessages('showInformationMessage', async () => {
        await vscode.commands.executeCommand('gantrycd.explainSubject', 'aws_sqs_queue.missing');
        await open('live/web/data.tf', 7, 1);
        await vscode.commands.executeCommand('gantrycd.explainResource');
      });
      assert.equal(messages.length, 2, messages.join('\n'));
      assert.match(messages[0] ?? '', /^gantrycd: .*aws_sqs_queue\.missing/);
      assert.equal(messages[1], 'gantrycd: there is no block at live/web/data.tf:7.');
    },
  ],
  [
    'the graph page can only run its own scripts',
    async () => {
      const own = '<meta http-equiv="Content-Security-Policy" content="default-src \'none\'; script-src \'sha256-x\'">';
      const page = `<html><head>${own}<style>a{}</style></head><body><script>go("$&")</script></body></html>`;
      const policy = "default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'nonce-N'";
      const meta = `<meta http-equiv="Content-Security-Policy" content="${policy}">`;
      const rest = '<style>a{}</style></head><body><script nonce="N">go("$&")</script></body></html>';
      assert.equal(restrictPage(page, 'N'), `<html><head>${meta}${rest}`);
      assert.equal(restrictPage(page.replace(own, ''), 'N'), `<html><head>${meta}${rest}`);
    },
  ],
  [
    'clicking a code lens shows the references in the editor',
    async () => {
      await open('live/account/dns.tf');
      const position = { line: 6, character: 2 };
      const range = { start: { line: 1, character: 0 }, end: { line: 1, character: 30 } };
      const reader = uri('live/web/data.tf');
      const commands = vscode.commands as unknown as { executeCommand: unknown };
      const original = vscode.commands.executeCommand;
      let call: unknown[] = [];
      commands.executeCommand = async (name: string, ...args: unknown[]) => {
        call = [name, ...args];
      };
      await original('gantrycd.showReferences', uri('live/account/dns.tf').toString(), position, [
        { uri: reader.toString(), range },
      ]);
      commands.executeCommand = original;
      // Compare as JSON, because URI objects also contain cached fields.
      const plain = (it: unknown): unknown => JSON.parse(JSON.stringify(it));
      assert.deepEqual(plain(call), [
        'editor.action.showReferences',
        plain(uri('live/account/dns.tf')),
        { line: 6, character: 2 },
        [plain(new vscode.Location(vscode.Uri.parse(reader.toString()), new vscode.Range(1, 0, 1, 30)))],
      ]);
      assert.ok(call[2] instanceof vscode.Position);
    },
  ],
];
