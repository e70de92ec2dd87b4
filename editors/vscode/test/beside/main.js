// A stand-in for another Terraform extension, used to test that ours coexists with one. It defines the language,
// reports a problem on the first line of every file, and answers every request for a hover, definition, code lens,
// quick fix or formatting.
const vscode = require('vscode');

const LANGUAGE = 'terraform';
const RANGE = new vscode.Range(0, 0, 0, 8);

exports.activate = context => {
  const diagnostics = vscode.languages.createDiagnosticCollection('other');
  const check = document => {
    if (document.languageId === LANGUAGE) {
      const diagnostic = new vscode.Diagnostic(RANGE, 'other', vscode.DiagnosticSeverity.Warning);
      diagnostic.source = 'other';
      diagnostics.set(document.uri, [diagnostic]);
    }
  };
  vscode.workspace.textDocuments.forEach(check);
  const { languages } = vscode;
  context.subscriptions.push(
    diagnostics,
    vscode.workspace.onDidOpenTextDocument(check),
    languages.registerHoverProvider(LANGUAGE, {
      // Like terraform-ls, this shows two paragraphs.
      provideHover: () => new vscode.Hover('hover of the other\n\nResource Type'),
    }),
    languages.registerDefinitionProvider(LANGUAGE, {
      provideDefinition: document => new vscode.Location(document.uri, RANGE),
    }),
    languages.registerCodeLensProvider(LANGUAGE, {
      provideCodeLenses: () => [new vscode.CodeLens(RANGE, { title: 'lens of the other', command: '' })],
    }),
    languages.registerCodeActionsProvider(LANGUAGE, {
      provideCodeActions: () => [new vscode.CodeAction('fix of the other', vscode.CodeActionKind.QuickFix)],
    }),
    languages.registerDocumentFormattingEditProvider(LANGUAGE, {
      provideDocumentFormattingEdits: () => [vscode.TextEdit.insert(RANGE.start, '# formatted\n')],
    }),
  );
};
