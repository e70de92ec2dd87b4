// Decides whether to start the server. Unless a Terraform extension is installed, VS Code treats .tf files as plain
// text, so this extension has to activate for every plain text file. We can't register the language ourselves, because
// that would take .tf files away from the OpenTofu extension.

import * as vscode from 'vscode';

const OWN_FILES = '{**/*.tf,**/*.tofu,**/*.tfvars,**/*.tfstate,**/*.hcl,.github/settings.yml}';

function isOwn(document: vscode.TextDocument): boolean {
  return vscode.languages.match({ scheme: 'file', pattern: OWN_FILES }, document) > 0;
}

/**
 * Calls `start` at most once. If the extension was activated by an unrelated text file in a folder without stacks, the
 * call is put off until the user opens a file that the server handles.
 */
export function startIfNeeded(start: () => void): vscode.Disposable {
  let isStarted = false;
  const startIf = (isNeeded: boolean): void => {
    if (isNeeded && !isStarted) {
      isStarted = true;
      start();
    }
  };
  const documents = vscode.workspace.textDocuments;
  if (documents.some(isOwn) || documents.every(document => document.languageId !== 'plaintext')) {
    startIf(true);
  } else {
    void vscode.workspace.findFiles(OWN_FILES, '**/node_modules/**', 1).then(files => startIf(files.length > 0));
  }
  return vscode.workspace.onDidOpenTextDocument(document => startIf(isOwn(document)));
}
