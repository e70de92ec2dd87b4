// Lets a Rust test drive VS Code with the keyboard and mouse. The test sends one step per line over a socket, as the
// JSON array `[name, argument]`, and this script replies `done` after running the matching function in `STEPS`.

import net from 'node:net';
import path from 'node:path';
import process from 'node:process';
import readline from 'node:readline';

import { PACKAGE, runCommand, runScenario, screenshot, waitUntil, withEditor, WORKSPACE } from './code.mjs';

const { port, file, variables } = JSON.parse(process.env.GANTRYCD_SETUP);

const STATUS = '.statusbar-item[id$="gantrycd.status"]';

/**
 * Returns the text of the visible code lenses, status bar item and notifications. Notifications that have faded are
 * only included while the notification center is open.
 */
async function readScreen(page) {
  const lenses = await page.locator('.codelens-decoration a:visible').allTextContents();
  const messages = await page.locator('.notification-list-item-message:visible').allTextContents();
  const status = await page.locator(STATUS).allTextContents();
  return [...lenses, ...status, ...messages].join('\n').replaceAll('\u00a0', ' ');
}

async function showNotifications(page) {
  if (!(await page.locator('.notifications-center.visible').isVisible())) {
    await page.locator('[id="status.notifications"]').click();
    // Return focus to the editor, which drops its pending code lens request when it loses focus.
    await focusEditor(page);
  }
}

async function focusEditor(page) {
  await page.locator('.editor-group-container .view-line').first().click();
}

/** Waits for `text` to appear on the screen, or to disappear if `isWanted` is false. */
async function waitForScreen(page, text, isWanted) {
  await waitUntil(`${isWanted ? 'shown' : 'gone'}: ${text}`, async () => {
    await showNotifications(page);
    return (await readScreen(page)).includes(text) === isWanted;
  });
}

/** Repeats an action until the active tab matches `selector`, because a closing widget can swallow a keystroke. */
async function repeatUntilTab(page, selector, action) {
  await waitUntil(`the tab is ${selector}`, async () => {
    await action();
    return page.locator(`.tab.active${selector}`).waitFor({ timeout: 60_000 }).then(() => true, () => false);
  });
}

/** Moves to the start of the file and presses `keys`, retrying until `element` appears. */
async function pressUntilShown(page, keys, element) {
  await waitUntil(String(element), async () => {
    await page.keyboard.press('Escape');
    await focusEditor(page);
    for (const key of ['Control+Home', ...keys]) {
      await page.keyboard.press(key);
    }
    return element.waitFor({ timeout: 5_000 }).then(() => true, () => false);
  });
}

const STEPS = {
  async open(page, name) {
    // Retry, because Quick Open may not yet list a file that Git has just written.
    await waitUntil(`${name} is found`, async () => {
      await page.keyboard.press('Escape');
      await focusEditor(page);
      await page.keyboard.press('Control+p');
      await page.keyboard.type(path.resolve(WORKSPACE, name));
      const row = page.locator('.quick-input-list .monaco-list-row.focused', { hasText: path.basename(name) });
      return row.waitFor({ timeout: 5_000 }).then(() => true, () => false);
    });
    await page.keyboard.press('Enter');
    await page.locator('.tab.active', { hasText: path.basename(name) }).waitFor();
  },
  async deleteFirstLines(page, count) {
    await focusEditor(page);
    await page.keyboard.press('Control+Home');
    for (let line = 0; line < count; line += 1) {
      await page.keyboard.press('Shift+ArrowDown');
    }
    await page.keyboard.press('Delete');
  },
  async undo(page) {
    await repeatUntilTab(page, ':not(.dirty)', async () => {
      await page.keyboard.press('Escape');
      await focusEditor(page);
      await page.keyboard.press('Control+z');
    });
  },
  async choose(page, title) {
    await showNotifications(page);
    await page.locator('.notifications-center .monaco-button', { hasText: title }).first().click();
  },
  async clickStatus(page) {
    await page.locator(STATUS).click();
  },
  async readHover(page, text) {
    await pressUntilShown(page, ['Control+k', 'Control+i'], page.locator('.monaco-hover:visible', { hasText: text }));
  },
  async takeFix(page, title) {
    const row = '.action-widget .monaco-list-row';
    await repeatUntilTab(page, '.dirty', async () => {
      await pressUntilShown(page, ['Control+.'], page.locator(row, { hasText: title }));
      while (await page.locator(row).first().isVisible()) {
        await page.keyboard.press('ArrowDown');
        if (await page.locator(`${row}.focused`, { hasText: title }).isVisible()) {
          // Accept with Ctrl+. rather than Enter, which would insert a newline if the menu had just closed.
          return page.keyboard.press('Control+.');
        }
      }
    });
  },
  async waitFor(page, text) {
    await waitForScreen(page, text, true);
  },
  async waitUntilGone(page, text) {
    await waitForScreen(page, text, false);
  },
  async restart(page) {
    await runCommand(page, 'gantrycd: Restart Server');
  },
};

await runScenario(async () => {
  await withEditor({
    install: PACKAGE,
    query: [['openFile', path.join(WORKSPACE, file)]],
    settings: { 'editor.fontFamily': 'DejaVu Sans Mono', 'git.enabled': false },
    machine: { 'gantrycd.server.extraEnv': variables },
  }, async page => {
    const test = net.connect(port, '127.0.0.1');
    let number = 0;
    for await (const line of readline.createInterface({ input: test })) {
      const [step, argument] = JSON.parse(line);
      await STEPS[step](page, argument);
      number += 1;
      await screenshot(page, `day-${number}-${step}`);
      test.write('done\n');
    }
  });
});
