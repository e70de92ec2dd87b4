// Renames with this server, even if another extension handles "Rename Symbol".

import * as vscode from 'vscode';
import type { LanguageClient, Range, WorkspaceEdit } from 'vscode-languageclient/node';

import type { Session } from './session';

/** Asks for the new name unless it is given. */
export async function renameAtCursor(session: Session, given?: unknown): Promise<void> {
  const client = session.running;
  const editor = vscode.window.activeTextEditor;
  if (!client?.initializeResult?.capabilities.renameProvider) {
    session.warnUnable('rename');
    return;
  }
  try {
    // The context menu passes the file.
    const isFound = editor && (await rename(client, editor, typeof given === 'string' ? given : undefined));
    if (!isFound) {
      void vscode.window.showInformationMessage('gantrycd: Put the cursor on the name of a block or local value and try again.');
    }
  } catch (error) {
    void vscode.window.showErrorMessage(`gantrycd: ${(error as Error).message}`);
  }
}

/** Returns whether the cursor is on a name. A refusal of the server is an exception. */
async function rename(client: LanguageClient, { document, selection }: vscode.TextEditor, given?: string): Promise<boolean> {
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
