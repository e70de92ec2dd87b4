// Logs the LSP messages between the client and the server when `gantrycd.trace.server` is enabled.

import * as vscode from 'vscode';

/** Matches the `index.server` setting in a traced message. We redact it because its URL may contain a password. */
const INDEX_SERVER = /("server": ")(?:[^"\\]|\\.)*/g;

/**
 * Wraps the log so that `gantrycd.trace.server` alone controls tracing. Otherwise, the language client would trace
 * nothing unless the user also lowered the level of the whole log.
 */
export function createTraceChannel(log: vscode.LogOutputChannel): vscode.LogOutputChannel & vscode.Disposable {
  const level = () => {
    const setting = vscode.workspace.getConfiguration('gantrycd').get<string>('trace.server', 'off');
    return setting === 'off' ? vscode.LogLevel.Off : vscode.LogLevel.Trace;
  };
  const levelChanged = new vscode.EventEmitter<vscode.LogLevel>();
  const listener = vscode.workspace.onDidChangeConfiguration(event => {
    if (event.affectsConfiguration('gantrycd.trace.server')) {
      levelChanged.fire(level());
    }
  });
  return Object.create(log, {
    logLevel: { get: level },
    onDidChangeLogLevel: { value: levelChanged.event },
    trace: { value: (message: string) => log.info(message.replace(INDEX_SERVER, '$1…')) },
    dispose: { value: () => vscode.Disposable.from(listener, levelChanged).dispose() },
  });
}
