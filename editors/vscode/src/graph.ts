// Shows the stack graph. The server writes it as a web page; clicks in it open source files.

import { randomBytes } from 'node:crypto';
import * as path from 'node:path';

import * as vscode from 'vscode';

import type { Graph } from './protocol';
import type { Session } from './session';

/** The message that the page sends to open a file. Line and character are counted from 0. */
interface OpenMessage {
  type: 'open';
  path: string;
  line: number;
  character: number;
}

/** The message that the page sends to close a gap in the coverage. */
interface RefreshMessage {
  type: 'refresh';
  argument: object;
}

/** The graph is drawn again when the stacks have not changed for this long. */
const REDRAW_DELAY_IN_MS = 500;

export class GraphPanel implements vscode.Disposable {
  /** The URI of the workspace that the page shows. */
  private root: string | undefined;
  private panel: vscode.WebviewPanel | undefined;
  /** The page in the panel, as the server wrote it. */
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
    // A new page loses the user's zoom and selection.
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

/** The page's own policy. It would block the styles that VS Code adds. */
const POLICY = /<meta http-equiv="Content-Security-Policy"[^>]*>/;

/** Gives the page a policy that allows its own scripts and nothing else: no other scripts, no requests. */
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
      // The file is in another folder.
    }
  }
  // In a notification, `[label](address)` would be a link.
  void vscode.window.showWarningMessage(`gantrycd: ${file.replaceAll('](', '] (')} cannot be opened.`);
}
