// Checks that deleting something another stack depends on shows a code lens with the impact and the affected stack, so
// that the user doesn't need a hover or the Problems panel to notice it.

import assert from 'node:assert/strict';
import path from 'node:path';

import { PACKAGE, runScenario, screenshot, withEditor, WORKSPACE } from './code.mjs';

function lens(page, text) {
  return page.locator('.codelens-decoration a:visible', { hasText: text });
}

async function deleteLines(page, first, last) {
  await page.locator('.editor-group-container .view-line').first().click();
  await page.keyboard.press('Control+Home');
  for (let line = 1; line <= last; line += 1) {
    await page.keyboard.press(line < first ? 'ArrowDown' : 'Shift+ArrowDown');
  }
  await page.keyboard.press('Delete');
}

async function expectLensFullyVisible(page, text) {
  let box = null;
  // Retry, because the editor may redraw the lens between these two calls.
  while (box === null) {
    await lens(page, text).waitFor();
    box = await lens(page, text).boundingBox();
  }
  assert.ok(box.x + box.width <= page.viewportSize().width, `cut off: ${text}`);
}

// Runs "Go to References", which should jump to the only resource that uses the subnet.
async function goToSubnetConsumer(page) {
  await page.keyboard.press('Shift+F12');
  await page.locator('.tab.active', { hasText: 'interface.tf' }).waitFor();
  await page.locator('.editor-group-container .view-line', { hasText: 'aws_network_interface' }).waitFor();
}

async function openSubnets(page) {
  await page.locator('.explorer-item', { hasText: 'subnets.tf' }).click();
  await page.locator('.editor-group-container .view-line', { hasText: 'aws_subnet' }).first().click();
  await page.keyboard.press('Control+Home');
}

await runScenario(async () => {
  await withEditor({
    install: PACKAGE,
    query: [['openFile', path.join(WORKSPACE, 'live/account/outputs.tf')]],
    settings: { 'editor.fontFamily': 'DejaVu Sans Mono' },
  }, async page => {
    await lens(page, 'read by live/web').waitFor();
    await deleteLines(page, 6, 10);
    await expectLensFullyVisible(
      page,
      'The next apply breaks stack `live/web` by removing the output `deploy_role_arn`',
    );
    await screenshot(page, 'deleted-output');

    await openSubnets(page);
    await lens(page, 'used by live/web').waitFor();
    await goToSubnetConsumer(page);
    await openSubnets(page);
    await deleteLines(page, 1, 3);
    await expectLensFullyVisible(page, 'The next apply destroys a subnet that stack `live/web` uses');
    await screenshot(page, 'deleted-subnet');
    await goToSubnetConsumer(page);

    await page.locator('.explorer-item', { hasText: 'legacy' }).click();
    await page.locator('.explorer-item', { hasText: 'main.tf' }).click();
    await lens(page, 'also managed by live/account').waitFor();
    await deleteLines(page, 4, 19);
    const destroys = 'The next apply destroys a bucket managed by stack `live/account`';
    await expectLensFullyVisible(page, destroys);
    await screenshot(page, 'deleted-bucket');

    await page.keyboard.press('Control+z');
    await lens(page, destroys).waitFor({ state: 'hidden' });
  });
});
