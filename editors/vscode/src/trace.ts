// The log channel for messages between the client and the server.

import * as vscode from 'vscode';

/** The setting `index.server` in a traced message. Its URL can have a password. */
const INDEX_SERVER = /("server": ")(?:[^"\\]|\\.)*/g;

/**
 * Wraps the log so that only the setting `gantrycd.trace.server` decides what is traced. Without it,
 * the client traces nothing unless the user also lowers the level of the whole log.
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
