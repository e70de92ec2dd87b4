// Shows the stack graph in a webview. The server renders the page, and this module keeps it up to date and handles its
// requests to open a file or fetch state.

import { randomBytes } from 'node:crypto';
import * as path from 'node:path';

import * as vscode from 'vscode';

import type { Graph } from './protocol';
import type { Session } from './session';

/** Sent by the page to open a source file. The line and character are zero-based. */
interface OpenMessage {
  type: 'open';
  path: string;
  line: number;
  character: number;
}

/** Sent by the page to fetch missing state or modules. `argument` is passed on to `gantrycd.refresh`. */
interface RefreshMessage {
  type: 'refresh';
  argument: object;
}

/** How long the stacks must stay unchanged before the graph is redrawn. */
const REDRAW_DELAY_IN_MS = 500;

export class GraphPanel implements vscode.Disposable {
  /** The URI of the workspace that the page shows. */
  private root: string | undefined;
  private panel: vscode.WebviewPanel | undefined;
  /** The HTML currently shown, before `restrictPage` is applied to it. */
  page: string | undefined;
  private timer: NodeJS.Timeout | undefined;
  private requestCount = 0;
  private readonly registration: vscode.Disposable;

  constructor(private readonly session: Session, private readonly icon: vscode.Uri) {
    this.registration = session.onStatus(() => this.scheduleRedraw());
  }

  async show(): Promise<void> {
    const page = await this.requestPage();
    if (page !== undefined) {
      this.panel ??= this.create();
      this.draw(page);
      this.panel.reveal();
      // The stacks may have changed during the request.
      this.scheduleRedraw();
    }
  }

  private async requestPage(): Promise<string | undefined> {
    const options = { format: 'html', open: false };
    const answer = await this.session.execute<Graph>('gantrycd.showGraph', 'draw the stack graph', options);
    this.root = answer?.root;
    return answer?.format === 'html' ? answer.text : undefined;
  }

  private scheduleRedraw(): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.redraw(), REDRAW_DELAY_IN_MS);
  }

  private async redraw(): Promise<void> {
    if (!this.panel?.visible || this.session.running === undefined) {
      return;
    }
    const number = ++this.requestCount;
    try {
      const page = await this.requestPage();
      if (page !== undefined && number === this.requestCount) {
        this.draw(page);
      }
    } catch (error) {
      this.session.log.warn(`cannot draw the stack graph: ${(error as Error).message}`);
    }
  }

  private draw(page: string): void {
    // Leave an unchanged page alone, because reloading it resets the user's zoom and selection.
    if (this.panel !== undefined && page !== this.page) {
      this.page = page;
      this.panel.webview.html = restrictPage(page, randomBytes(18).toString('base64'));
    }
  }

  private create(): vscode.WebviewPanel {
    const panel = vscode.window.createWebviewPanel('gantrycd.graph', 'Stack Graph', vscode.ViewColumn.Active, {
      enableScripts: true,
      enableFindWidget: true,
      retainContextWhenHidden: true,
      localResourceRoots: [],
    });
    panel.iconPath = this.icon;
    panel.webview.onDidReceiveMessage((message: OpenMessage | RefreshMessage) =>
      message.type === 'refresh' ? refreshAndRedraw(message, this.root) : openSource(message),
    );
    panel.onDidChangeViewState(() => this.scheduleRedraw());
    panel.onDidDispose(() => {
      this.panel = undefined;
      this.page = undefined;
    });
    return panel;
  }

  dispose(): void {
    clearTimeout(this.timer);
    this.registration.dispose();
    this.panel?.dispose();
  }
}

/** Matches the page's own Content Security Policy, which would block the styles that VS Code injects. */
const POLICY = /<meta http-equiv="Content-Security-Policy"[^>]*>/;

/**
 * Replaces the page's Content Security Policy with one that only runs the page's own scripts and blocks all requests.
 */
export function restrictPage(page: string, nonce: string): string {
  const policy = `default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'nonce-${nonce}'`;
  const meta = `<meta http-equiv="Content-Security-Policy" content="${policy}">`;
  return page
    .replace(POLICY, '')
    .replaceAll('<script>', `<script nonce="${nonce}">`)
    .replace('<head>', `<head>${meta}`);
}

async function refreshAndRedraw({ argument }: RefreshMessage, uri: string | undefined): Promise<void> {
  await vscode.commands.executeCommand('gantrycd.refresh', { ...argument, uri });
  await vscode.commands.executeCommand('gantrycd.openGraph');
}

async function openSource({ path: file, line, character }: OpenMessage): Promise<void> {
  const folders = vscode.workspace.workspaceFolders ?? [];
  const candidates = path.isAbsolute(file)
    ? [vscode.Uri.file(file)]
    : folders.map(folder => vscode.Uri.joinPath(folder.uri, file));
  for (const uri of candidates) {
    try {
      const document = await vscode.workspace.openTextDocument(uri);
      const start = new vscode.Position(line, character);
      await vscode.window.showTextDocument(document, { selection: new vscode.Range(start, start) });
      return;
    } catch {
      // The file isn't in this workspace folder, so try the next one.
    }
  }
  // Break up `](`, because VS Code renders `[label](address)` in a notification as a link.
  void vscode.window.showWarningMessage(`gantrycd: ${file.replaceAll('](', '] (')} cannot be opened.`);
}
