// Checks that the "Open the recipe" quick fix opens the instructions that a warning refers to, as rendered Markdown.

import path from 'node:path';

import {
  appears,
  PACKAGE,
  runScenario,
  screenshot,
  showHover,
  waitForRendered,
  waitUntil,
  withEditor,
  WORKSPACE,
} from './code.mjs';

await runScenario(async () => {
  const security = path.join(WORKSPACE, 'live/web/security.tf');
  await withEditor({ install: PACKAGE, query: [['openFile', security]] }, async page => {
    const description = page.locator('.view-line span span', { hasText: 'description' }).first();
    await page.locator('.statusbar-item', { hasText: 'duplicates' }).waitFor();
    await description.click();
    await page.keyboard.press('Home');
    await page.keyboard.press('Shift+End');
    await page.keyboard.insertText('description = "Web servers"');
    await page.locator('.codelens-decoration', { hasText: 'The next apply' }).waitFor();
    await page.locator('.monaco-editor .squiggly-warning').first().waitFor({ state: 'attached' });
    await waitUntil('the hover has the warning', async () => {
      await page.keyboard.press('Escape');
      const hover = await showHover(page, description, 'Web servers');
      return appears(hover.getByText('The next apply'));
    });
    await screenshot(page, 'harm');
    const action = page.locator('.action-widget .monaco-list-row', { hasText: 'Open the recipe' });
    await waitUntil('the recipe is offered', async () => {
      await page.keyboard.press('Escape');
      await page.keyboard.press('Control+.');
      return appears(action.first());
    });
    const focused = page.locator('.action-widget .monaco-list-row.focused');
    await waitUntil('the recipe is selected', async () => {
      await page.keyboard.press('ArrowDown');
      return (await focused.innerText()).includes('Open the recipe');
    });
    await page.keyboard.press('Enter');
    await waitForRendered(page, 'If the edit may be applied');
    await screenshot(page, 'recipe');
  });
});
