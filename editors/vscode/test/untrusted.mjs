// Checks that a workspace's own `gantrycd.server.path` isn't run until the user trusts the workspace, and that the
// workspace's settings can neither mark it as trusted nor inject a link into a notification.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';

import {
  openStacks,
  PACKAGE,
  runCommand,
  runScenario,
  SCRATCH,
  screenshot,
  waitUntil,
  withEditor,
  WORKSPACE,
} from './code.mjs';

/** Reads the extension's log, which includes every LSP message while tracing is on. */
function readLog() {
  const files = fs.readdirSync(SCRATCH, { recursive: true }).filter(it => path.basename(it) === 'gantrycd.log');
  return files.map(it => fs.readFileSync(path.join(SCRATCH, it), 'utf8')).join('');
}

await runScenario(async () => {
  const marker = path.join(SCRATCH, 'was-run');
  const own = path.join(WORKSPACE, 'server.sh');
  fs.writeFileSync(own, `#!/bin/sh\ntouch ${marker}\necho gantrycd-ls 0.0.1\n`, { mode: 0o755 });
  fs.mkdirSync(path.join(WORKSPACE, '.vscode'));
  const settings = JSON.stringify({
    'gantrycd.server.path': own,
    'gantrycd.trusted': true,
    'gantrycd.trace.server': 'verbose',
    'gantrycd.checks': { '[open](command:workbench.action.terminal.new)': 'off' },
  });
  fs.writeFileSync(path.join(WORKSPACE, '.vscode/settings.json'), settings);
  const options = {
    install: PACKAGE,
    trusted: false,
    settings: { 'security.workspace.trust.startupPrompt': 'never' },
  };
  await withEditor(options, async page => {
    await page.locator('.statusbar-item', { hasText: 'Restricted Mode' }).waitFor();
    await page.locator('.statusbar-item', { hasText: /8 stacks\s+2 duplicates/ }).waitFor();
    assert.ok(!fs.existsSync(marker), "the untrusted workspace's server ran");
    const warning = page.locator('.notification-toast', { hasText: 'gantrycd settings' });
    await warning.waitFor();
    assert.equal(await warning.locator('.notification-list-item-message a').count(), 0);
    await waitUntil('the settings in the trace', () => /"checks"[^]*"trusted"/.test(readLog()));
    assert.doesNotMatch(readLog(), /"trusted": true/);
    await openStacks(page);
    await page.locator('.pane-body .monaco-list-row', { hasText: 'live/web' }).waitFor();
    await page.locator('.action-label[aria-label="Fetch State"][aria-disabled="true"]').first().waitFor();
    await screenshot(page, 'untrusted');
    await runCommand(page, 'Workspaces: Manage Workspace Trust');
    await page.locator('.workspace-trust-editor .monaco-button', { hasText: 'Trust' }).first().click();
    await page.locator('.notification-toast', { hasText: 'is gantrycd-ls 0.0.1' }).waitFor();
    assert.ok(fs.existsSync(marker), "the trusted workspace's server did not run");
  });
});
