// The Stacks view, a tree of stacks with their objects, duplicates and dependencies. The server supplies its items one
// level at a time.

import * as vscode from 'vscode';

import * as protocol from './protocol';
import type { Session } from './session';
import { count } from './status';

/** How long the tree must stay unchanged before the view reloads, so that it doesn't reload on every keystroke. */
const RELOAD_DELAY_IN_MS = 300;

export interface Node {
  readonly item: protocol.Item;
  /** A unique ID for this node. The item's own ID won't do, because an item can appear in several places. */
  readonly path: string;
}

const ICONS: Record<string, [icon: string, color?: string]> = {
  workspace: ['root-folder'],
  harms: ['error', 'list.errorForeground'],
  harm: ['error', 'list.errorForeground'],
  gaps: ['eye-closed', 'list.warningForeground'],
  gap: ['info'],
  duplicates: ['copy'],
  duplicate: ['copy', 'list.errorForeground'],
  'ending-duplicate': ['copy', 'list.deemphasizedForeground'],
  stacks: ['layers'],
  stack: ['package'],
  'unreadable-stack': ['package', 'list.warningForeground'],
  claims: ['key'],
  others: ['circle-slash'],
  resource: ['symbol-object'],
  'duplicate-resource': ['symbol-object', 'list.errorForeground'],
  'data-source': ['eye'],
  'reads-from': ['arrow-right'],
  'read-by': ['arrow-left'],
  page: ['ellipsis'],
};

export class StackTree implements vscode.TreeDataProvider<Node>, vscode.Disposable {
  private readonly changed = new vscode.EventEmitter<undefined>();
  readonly onDidChangeTreeData = this.changed.event;
  private readonly view: vscode.TreeView<Node>;
  private readonly registrations: vscode.Disposable;
  private timer: NodeJS.Timeout | undefined;
  private shownVersion: number | undefined;

  constructor(private readonly session: Session) {
    this.view = vscode.window.createTreeView('gantrycd.stacks', { treeDataProvider: this, showCollapseAll: true });
    this.registrations = vscode.Disposable.from(
      this.view,
      this.changed,
      session.onDidChangeState(() => {
        this.shownVersion = undefined;
        this.view.badge = undefined;
        this.refresh();
      }),
      session.onStatus(status => this.update(status)),
    );
  }

  private update({ duplicates, tree }: protocol.Status): void {
    this.view.badge = duplicates > 0 ? { value: duplicates, tooltip: count(duplicates, 'duplicate') } : undefined;
    if (tree !== this.shownVersion) {
      this.shownVersion = tree;
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.refresh(), RELOAD_DELAY_IN_MS);
    }
  }

  refresh(): void {
    this.changed.fire(undefined);
  }

  async getChildren(parent?: Node): Promise<Node[]> {
    const id = parent?.item.id;
    let items: protocol.Item[] | undefined;
    try {
      items = await this.session.running?.sendRequest(protocol.tree, id == null ? {} : { node: id });
    } catch (error) {
      // The server stopped before it could respond.
      this.session.log.warn(`cannot load the tree of stacks: ${(error as Error).message}`);
    }
    const names = new Map<string, number>();
    return (items ?? []).map(item => {
      const name = item.id ?? item.label;
      const number = names.get(name) ?? 0;
      names.set(name, number + 1);
      return { item, path: `${parent?.path ?? ''}\n${name} ${number}` };
    });
  }

  getTreeItem(node: Node): vscode.TreeItem {
    const { item, path } = node;
    const { None, Collapsed, Expanded } = vscode.TreeItemCollapsibleState;
    const line = new vscode.TreeItem(item.label, item.hasChildren ? (item.isOpen ? Expanded : Collapsed) : None);
    const [icon, color] = ICONS[item.kind] ?? ['circle-outline'];
    line.id = path;
    line.description = item.description;
    line.tooltip = item.tooltip || item.label;
    line.iconPath = new vscode.ThemeIcon(icon, color === undefined ? undefined : new vscode.ThemeColor(color));
    line.contextValue = item.location === null ? item.kind : `${item.kind} located`;
    if (item.location !== null && !item.hasChildren) {
      line.command = { command: 'gantrycd.tree.open', title: 'Go to Source', arguments: [node] };
    } else if (item.refresh !== undefined) {
      line.command = { command: 'gantrycd.refresh', title: 'Fetch', arguments: [item.refresh] };
      line.iconPath = new vscode.ThemeIcon('cloud-download');
      line.tooltip = `${item.tooltip}\nClick to fetch.`;
    }
    return line;
  }

  dispose(): void {
    clearTimeout(this.timer);
    this.registrations.dispose();
  }
}
