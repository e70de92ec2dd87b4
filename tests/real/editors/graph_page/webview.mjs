// Tests that inside a VS Code webview, the page asks the editor to open files and fetch state.

import assert from 'node:assert/strict';
import { graph, scenario, stack } from './browser.mjs';

const { objects } = graph.dependencies.find((it) => it.reader === 'shop/web');
const { source } = objects.find((it) => it.type === 'aws_vpc').owner;

await scenario(async (page) => {
  await stack(page, 'shop/web').click();
  await page.locator('#panel a', { hasText: /^aws_vpc.main$/ }).click();
  const messages = await page.evaluate(() => globalThis.messages);
  assert.deepEqual(messages, [{
    type: 'open',
    path: `${process.env.GANTRYCD_ROOT}/network/main.tf`,
    line: source.range.start.line,
    character: source.range.start.character,
  }]);

  // The overview first lists breaking changes, which link to their stack, and then what wasn't
  // checked, with a button that fetches the missing state.
  const [harm, gaps] = await page.locator('#overview details').all();
  await harm.locator('summary').click();
  await harm.locator('button').click();
  assert.equal(await page.locator('#chosen').innerText(), 'loss/a');
  await gaps.locator('summary').click();
  await gaps.locator('button').click();
  const last = await page.evaluate(() => globalThis.messages.at(-1));
  assert.deepEqual(last, { type: 'refresh', argument: { stacks: 'all' } });
}, {
  before: () => {
    globalThis.messages = [];
    globalThis.acquireVsCodeApi = () => ({ postMessage: (it) => globalThis.messages.push(it) });
  },
});
