// Implements "Rename in All Stacks", which always uses gantrycd-ls, even if another extension handles "Rename Symbol".

import * as vscode from 'vscode';
import type { LanguageClient, Range, WorkspaceEdit } from 'vscode-languageclient/node';

import type { Session } from './session';

/** Renames the symbol at the cursor to `given`, or prompts for the new name if `given` isn't a string. */
export async function renameAtCursor(session: Session, given?: unknown): Promise<void> {
  const client = session.running;
  const editor = vscode.window.activeTextEditor;
  if (client === undefined) {
    session.warnUnable('rename');
    return;
  }
  try {
    // When run from the context menu, the command receives the file's URI rather than a name.
    const isFound = editor && (await rename(client, editor, typeof given === 'string' ? given : undefined));
    if (!isFound) {
      void vscode.window.showInformationMessage(
        'gantrycd: Put the cursor on the name of a block or local value and try again.',
      );
    }
  } catch (error) {
    void vscode.window.showErrorMessage(`gantrycd: ${(error as Error).message}`);
  }
}

/** Returns false if there is nothing to rename at the cursor, and throws if the server rejects the rename. */
async function rename(
  client: LanguageClient,
  { document, selection }: vscode.TextEditor,
  given?: string,
): Promise<boolean> {
  const at = client.code2ProtocolConverter.asTextDocumentPositionParams(document, selection.active);
  const range = await client.sendRequest<Range | null>('textDocument/prepareRename', at);
  if (range === null) {
    return false;
  }
  const value = document.getText(client.protocol2CodeConverter.asRange(range));
  const newName = given ?? (await vscode.window.showInputBox({ title: 'Rename in All Stacks', value }));
  if (!newName) {
    return true;
  }
  const version = document.version;
  const answer = await client.sendRequest<WorkspaceEdit | null>('textDocument/rename', { ...at, newName });
  const edit = await client.protocol2CodeConverter.asWorkspaceEdit(answer);
  if (!edit || document.version !== version || !(await vscode.workspace.applyEdit(edit, { isRefactoring: true }))) {
    throw new Error('The file has changed. Try again.');
  }
  return true;
}
