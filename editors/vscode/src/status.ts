// The status bar item, which summarizes breaking changes, duplicates and failures. Its tooltip adds details, such as
// what wasn't checked and the age of the oldest state.

import * as vscode from 'vscode';

import type { Status } from './protocol';
import type { ServerState, Session } from './session';

const MINUTE_IN_MS = 60_000;
/** VS Code truncates status bar text beyond this length, counting each icon as one character. */
const MAX_LENGTH = 75;

export class StatusBar implements vscode.Disposable {
  readonly item = vscode.window.createStatusBarItem('gantrycd.status', vscode.StatusBarAlignment.Left, 10);
  private status: Status | undefined;
  private readonly registrations: vscode.Disposable;

  constructor(private readonly session: Session) {
    this.item.name = 'gantrycd';
    // Update periodically, because the ages in the tooltip change even when the server sends nothing.
    const timer = setInterval(() => this.update(), MINUTE_IN_MS);
    this.registrations = vscode.Disposable.from(
      this.item,
      { dispose: () => clearInterval(timer) },
      session.onDidChangeState(state => {
        if (state.is !== 'running') {
          this.status = undefined;
        }
        this.update();
        this.item.show();
      }),
      session.onStatus(status => {
        this.status = status;
        this.update();
      }),
    );
    this.update();
  }

  private update(): void {
    const { state } = this.session;
    const hasFailed = state.is === 'stopped' || (this.status?.failure ?? this.status?.fetchFailure) !== undefined;
    this.item.text = formatText(state, this.status);
    this.item.tooltip = formatTooltip(state, this.status, Date.now());
    this.item.backgroundColor = hasFailed ? new vscode.ThemeColor('statusBarItem.warningBackground') : undefined;
    this.item.command = chooseCommand(state, this.status);
    // Strip the icons, or screen readers would read out their names.
    this.item.accessibilityInformation = { label: this.item.text.replace(/\$\([^)]*\)\s*/g, '') };
  }

  dispose(): void {
    this.registrations.dispose();
  }
}

/**
 * Chooses what clicking the status bar item does. It opens the log if the server or its analysis failed, and otherwise
 * runs the fetch that the server suggests, if any. Failing that, it fetches missing state, unless the Problems panel is
 * more useful: when there are breaking changes, or when some state is available and there are findings.
 */
export function chooseCommand(state: ServerState, status: Status | undefined): string | vscode.Command {
  if (state.is === 'stopped' || status?.failure !== undefined) {
    return 'gantrycd.showLog';
  }
  if (status?.refresh !== undefined) {
    return { title: 'Fetch state', command: 'gantrycd.refresh', arguments: [status.refresh] };
  }
  const mayFetch = status !== undefined && status.harm === undefined && countWithoutState(status) > 0;
  const hasNoState = mayFetch && status.oldestState === null;
  return hasNoState || (mayFetch && status.errors + status.warnings === 0)
    ? 'gantrycd.refreshState'
    : 'gantrycd.showFindings';
}

/**
 * Counts the stacks without state. Returns 0 while the server is loading, since their state may not have been read yet.
 */
function countWithoutState(status: Status): number {
  return status.loading ? 0 : status.coverage.stacksWithoutState;
}

export function formatText(state: ServerState, status: Status | undefined): string {
  if (state.is === 'stopped') {
    return '$(warning) gantrycd';
  }
  if (status?.failure !== undefined) {
    return '$(warning) gantrycd: analysis failed';
  }
  // The server reports zero stacks during its initial load, which would be misleading to show.
  if (status === undefined || (status.loading && status.stacks === 0)) {
    return '$(loading~spin) gantrycd';
  }
  const stacks = `${status.loading ? '$(loading~spin)' : '$(layers)'} ${count(status.stacks, 'stack')}`;
  const parts = [status.harm === undefined ? stacks : `$(error) next apply: ${status.harm}`];
  if (status.duplicates > 0) {
    parts.push(`$(copy) ${count(status.duplicates, 'duplicate')}`);
  }
  if (status.fetchFailure !== undefined) {
    parts.push('$(warning) fetch failed');
  }
  if (status.notKeptCurrent !== undefined) {
    parts.push(`$(sync-ignored) ${status.notKeptCurrent.stacks} not kept current`);
  }
  if (status.unreadable > 0) {
    parts.push(`$(circle-slash) ${status.unreadable} unreadable`);
  }
  if (status.index.state === 'unreachable' || status.index.state === 'denied') {
    parts.push(`$(debug-disconnect) index ${status.index.state}`);
  }
  if (status.harm === undefined && countWithoutState(status) > 0) {
    parts.push(`$(cloud-download) ${countWithoutState(status)} without state`);
  }
  const characters = parts.join('  ').match(/\$\([^)]*\)|./g) ?? [];
  return characters.length > MAX_LENGTH ? `${characters.slice(0, MAX_LENGTH - 1).join('')}…` : characters.join('');
}

function formatTooltip(state: ServerState, status: Status | undefined, now: number): vscode.MarkdownString {
  const page = new vscode.MarkdownString('', true);
  if (state.is === 'stopped') {
    page.appendText(state.why);
    return appendLinks(page, { 'Try again': 'gantrycd.restartServer', Log: 'gantrycd.showLog' });
  }
  if (status?.failure !== undefined) {
    page.appendText(`The analysis failed, so findings may be outdated or missing: ${status.failure}`);
    return appendLinks(page, { Restart: 'gantrycd.restartServer', Log: 'gantrycd.showLog' });
  }
  const lines = [state.is === 'running' ? `**gantrycd** ${state.version}` : '**gantrycd** is starting'];
  if (status !== undefined) {
    if (status.harm !== undefined) {
      lines.push(`next apply: ${status.harm}`);
    }
    lines.push(
      `${count(status.stacks, 'stack')}${status.loading ? ', still reading' : ''}`,
      count(status.duplicates, 'duplicate'),
      `${count(status.errors, 'error')}, ${count(status.warnings, 'warning')}`,
    );
    if (status.unreadable > 0) {
      lines.push(count(status.unreadable, 'unreadable state'));
    }
    if (countWithoutState(status) > 0) {
      lines.push(`${count(countWithoutState(status), 'stack')} without state`);
    }
    if (status.oldestState !== null) {
      lines.push(`oldest state: ${formatAge(status.oldestState, now)}`);
    }
    if (status.index.state !== 'off') {
      lines.push(formatIndex(status.index, now));
    }
  }
  page.appendMarkdown(lines.join('  \n'));
  for (const problem of [status?.fetchFailure, status?.notKeptCurrent?.message]) {
    if (problem !== undefined) {
      page.appendMarkdown('\n\n').appendText(problem);
    }
  }
  for (const { workspace, revision, commitsBehind } of status?.bases ?? []) {
    const behind = commitsBehind > 0 ? ` and is ${count(commitsBehind, 'commit')} behind` : '';
    page.appendMarkdown('\n\n').appendText(`${workspace} is compared with ${revision}${behind}`);
  }
  if (status !== undefined && !status.loading) {
    page.appendMarkdown(`\n\nCompared ${status.coverage.compared} of ${count(status.coverage.total, 'resource')}`);
    // Use `appendText`, so that a stack or file name can't inject a link or command.
    status.coverage.gaps.forEach(gap => page.appendMarkdown('\n- ').appendText(gap));
  }
  return appendLinks(page, {
    'Fetch state': 'gantrycd.refreshState',
    ...(status?.coverage.lacksModules ? { 'Download the modules': 'gantrycd.downloadModules' } : {}),
    Problems: 'workbench.actions.view.problems',
    Stacks: 'gantrycd.stacks.focus',
    Graph: 'gantrycd.openGraph',
    Log: 'gantrycd.showLog',
  });
}

function formatIndex(index: Status['index'], now: number): string {
  const age = index.answered_at === null ? '' : `, last response ${formatAge(index.answered_at, now)} ago`;
  return `index ${index.state}${age}`;
}

function appendLinks(page: vscode.MarkdownString, commands: Record<string, string>): vscode.MarkdownString {
  page.isTrusted = { enabledCommands: Object.values(commands) };
  const links = Object.entries(commands).map(([title, command]) => `[${title}](command:${command})`);
  return page.appendMarkdown(`\n\n${links.join(' · ')}`);
}

export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

/** Formats the time between `since`, a Unix timestamp in seconds, and `now`, which is in milliseconds. */
export function formatAge(since: number, now: number): string {
  const minutes = Math.max(0, Math.floor((now / 1000 - since) / 60));
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) {
    return `${Math.floor(hours / 24)} d`;
  }
  return minutes >= 120 ? `${hours} h` : `${minutes} min`;
}
