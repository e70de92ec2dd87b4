// Tests the language features in the GitHub settings file and in a workflow.

import * as assert from 'node:assert/strict';

import * as vscode from 'vscode';

import { type Test, expectDiagnostics, open, read, uri, waitUntil, writeUntil } from '../tools';

const SETTINGS = '.github/settings.hcl';
const WORKFLOW = '.github/workflows/deploy.yml';
const CACHE = '.gantrycd/github.json';

/** Requests a language feature, such as `Hover`, at the first occurrence of `text` in a file. */
async function ask<T>(feature: string, file: string, text: string): Promise<T> {
  const { document } = await open(file);
  const position = document.positionAt(document.getText().indexOf(text) + 1);
  return vscode.commands.executeCommand<T>(`vscode.execute${feature}Provider`, document.uri, position);
}

async function showsValueOnGithub(file: string, value: string): Promise<boolean> {
  const contents = (await ask<vscode.Hover[]>('Hover', file, 'REALM')).flatMap(hover => hover.contents);
  return contents.some(content => (content as vscode.MarkdownString).value.includes(`On GitHub: \`${value}\``));
}

async function completions(file: string, text: string): Promise<string[]> {
  const { items } = await ask<vscode.CompletionList>('CompletionItem', file, text);
  return items.map(({ label }) => (typeof label === 'string' ? label : label.label));
}

export const github: Test[] = [
  [
    'diagnostics, hover, completion and Go to Definition work in a workflow',
    async () => {
      await expectDiagnostics(WORKFLOW, ['Warning github-settings 8:18-8:22']);
      await waitUntil('the value in a hover', () => showsValueOnGithub(WORKFLOW, 'old'));
      assert.deepEqual(await completions(WORKFLOW, 'REALM'), ['REALM']);
      for (const name of ['REALM', 'production']) {
        const [link] = await ask<vscode.LocationLink[]>('Definition', WORKFLOW, name);
        assert.equal(link?.targetUri.path, uri(SETTINGS).path);
        assert.equal((await open(SETTINGS)).document.getText(link?.targetRange), name);
      }
    },
  ],
  [
    'diagnostics, hover, completion and Find References work in the settings file',
    async () => {
      await expectDiagnostics(SETTINGS, ['Error malformed-realm 4:69-4:76']);
      await writeUntil(CACHE, read(CACHE).replace('old', 'newer'), () => showsValueOnGithub(SETTINGS, 'newer'));
      assert.deepEqual(await completions(SETTINGS, 'value'), ['value']);
      const references = await ask<vscode.Location[]>('Reference', SETTINGS, 'REALM');
      assert.deepEqual(references.map(it => it.uri.path), [uri(SETTINGS).path, uri(WORKFLOW).path]);
      await (await open(SETTINGS)).edit(edit => edit.insert(new vscode.Position(3, 51), '1'));
      await expectDiagnostics(SETTINGS, ['Error github-settings 4:52-4:58']);
    },
  ],
];
