// Tests that a `.tfbackend` file is checked both when it changes on disk and while it's being edited.

import { diagnostics, expectDiagnostics, extension, open, type Test, waitUntil, writeUntil } from '../tools';

const FILE = 'a/prod.tfbackend';

export const backend: Test[] = [
  [
    'a syntax error on disk is reported, and an unsaved edit fixes it',
    async () => {
      await waitUntil('the status', () => /[13] stack/.test(extension().status.text));
      await writeUntil(FILE, 'key = "prod\n', () => diagnostics(FILE).length > 0);
      await expectDiagnostics(FILE, ['Hint syntax 1:7-1:12']);

      const editor = await open(FILE, 1, 12);
      await editor.edit(edit => edit.insert(editor.selection.active, '"'));
      await expectDiagnostics(FILE, []);
    },
  ],
];
