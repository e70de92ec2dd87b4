// Shows the result of the Explain commands in a read-only document, with its source locations turned into links.

import * as path from 'node:path';

import * as vscode from 'vscode';

import type { Explanation } from './protocol';

const SCHEME = 'gantrycd-explain';

/** Matches `FILE:LINE` or `FILE:LINE:COLUMN`, where lines and columns are one-based. */
const LOCATION = /([^\s:()"]+\.(?:tf|tofu|tfvars|hcl|json)):(\d+)(?::(\d+))?/g;

export class Explanations
  implements vscode.TextDocumentContentProvider, vscode.DocumentLinkProvider, vscode.Disposable
{
  /** The open explanations, keyed by document URI. */
  private readonly explanations = new Map<string, { text: string; root: string | null }>();
  private readonly changed = new vscode.EventEmitter<vscode.Uri>();
  readonly onDidChange = this.changed.event;
  private readonly registrations = vscode.Disposable.from(
    this.changed,
    vscode.workspace.registerTextDocumentContentProvider(SCHEME, this),
    vscode.languages.registerDocumentLinkProvider({ scheme: SCHEME }, this),
    vscode.workspace.onDidCloseTextDocument(document => this.explanations.delete(document.uri.toString())),
  );

  /** Opens an explanation beside the active editor, or tells the user why there is nothing to explain. */
  async show(explanation: Explanation): Promise<void> {
    if ('why' in explanation) {
      void vscode.window.showInformationMessage(`gantrycd: ${explanation.why}.`);
      return;
    }
    // Replace slashes with a lookalike, or VS Code would treat the title as a path and only show its last segment.
    const uri = vscode.Uri.from({ scheme: SCHEME, path: `/${explanation.title.replaceAll('/', '∕')}` });
    this.explanations.set(uri.toString(), explanation);
    this.changed.fire(uri);
    await vscode.window.showTextDocument(await vscode.workspace.openTextDocument(uri), {
      viewColumn: vscode.ViewColumn.Beside,
      preview: true,
      preserveFocus: true,
    });
  }

  provideTextDocumentContent(uri: vscode.Uri): string {
    return this.explanations.get(uri.toString())?.text ?? '';
  }

  provideDocumentLinks(document: vscode.TextDocument): vscode.DocumentLink[] {
    const root = this.explanations.get(document.uri.toString())?.root;
    if (root == null) {
      return [];
    }
    return Array.from(document.getText().matchAll(LOCATION), match => {
      const [text, file = '', line = '1', column = '1'] = match;
      const range = new vscode.Range(document.positionAt(match.index), document.positionAt(match.index + text.length));
      const uri = path.isAbsolute(file) ? vscode.Uri.file(file) : vscode.Uri.joinPath(vscode.Uri.parse(root), file);
      return new vscode.DocumentLink(range, uri.with({ fragment: `L${line},${column}` }));
    });
  }

  dispose(): void {
    this.registrations.dispose();
  }
}
