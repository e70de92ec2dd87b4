// The extension's entry point, which wires up its components on activation and stops the server on deactivation.

import * as vscode from 'vscode';

import { startIfNeeded } from './activation';
import { registerCommands } from './commands';
import { Explanations } from './explain';
import { GraphPanel } from './graph';
import { Session } from './session';
import { StatusBar } from './status';
import { StackTree } from './tree';

let stopServer: (() => Promise<void>) | undefined;

/** The internals that `activate` exposes to the tests. */
export interface Exports {
  status: vscode.StatusBarItem;
  tree: StackTree;
  graph: GraphPanel;
  isRunning(): boolean;
}

export function activate(context: vscode.ExtensionContext): Exports {
  const session = new Session(context);
  stopServer = () => session.stop();
  const status = new StatusBar(session);
  const tree = new StackTree(session);
  const explanations = new Explanations();
  const graph = new GraphPanel(session, vscode.Uri.joinPath(context.extensionUri, 'icon.png'));
  context.subscriptions.push(
    session,
    status,
    tree,
    explanations,
    graph,
    ...registerCommands({ context, session, tree, explanations, graph }),
    vscode.workspace.onDidChangeConfiguration(event => {
      if (event.affectsConfiguration('gantrycd.server.extraEnv')) {
        void session.start();
      } else if (event.affectsConfiguration('gantrycd.server.path')) {
        void session.restartIfChanged();
      }
    }),
    // The workspace's own `gantrycd.server.path` only takes effect once the workspace is trusted.
    vscode.workspace.onDidGrantWorkspaceTrust(async () => {
      await session.restartIfChanged();
      await session.reloadSettings();
    }),
    startIfNeeded(() => void session.start()),
  );
  return { status: status.item, tree, graph, isRunning: () => session.running !== undefined };
}

export async function deactivate(): Promise<void> {
  await stopServer?.();
}
