// Decides when the server starts. Without a Terraform extension, a .tf file is plain text, so any text
// file activates this extension. Claiming the language would take .tf away from the OpenTofu extension.

import * as vscode from 'vscode';

const OWN_FILES = '{**/*.tf,**/*.tofu,**/*.tfvars,**/*.tfstate,**/*.hcl,.github/settings.yml}';

function isOwn(document: vscode.TextDocument): boolean {
  return vscode.languages.match({ scheme: 'file', pattern: OWN_FILES }, document) > 0;
}

/** Calls `start` once, unless an unrelated text file has activated the extension in a folder without stacks. */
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
