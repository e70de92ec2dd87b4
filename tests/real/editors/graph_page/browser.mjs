// Helpers for the scripts in this folder, which ../graph_page.rs runs. They open the graph page in
// Chromium, and fail on any error, console message or network request.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

// Playwright is installed in Cargo's target directory, not next to this file.
const require = createRequire(`${process.env.GANTRYCD_BROWSER}/`);
const { chromium } = require('playwright-core');

/** The same graph as on the page, in JSON format. */
export const graph = JSON.parse(readFileSync(process.env.GANTRYCD_GRAPH, 'utf8'));

const address = pathToFileURL(process.env.GANTRYCD_PAGE).href;

/** Opens the page in a new browser and calls `act`. `before` runs ahead of the page's script. */
export async function scenario(act, { before, ...options } = {}) {
  const browser = await chromium.launch({
    executablePath: process.env.GANTRYCD_CHROMIUM,
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
  try {
    const context = await browser.newContext({
      viewport: { width: 1280, height: 800 },
      reducedMotion: 'reduce',
      ...options,
    });
    const messages = [];
    const requests = [];
    // Listen on the context, to include the requests of all windows and service workers.
    context.on('request', (it) => requests.push(it.url()));
    context.on('console', (it) => messages.push(`${it.type()}: ${it.text()}`));
    context.on('weberror', (it) => messages.push(String(it.error())));
    // Even on a busy machine, only a test that hangs reaches this limit.
    context.setDefaultTimeout(300_000);
    const page = await context.newPage();
    if (before) await page.addInitScript(before);
    await page.goto(address);
    await act(page, { messages, requests });
    assert.deepEqual(messages, []);
    assert.deepEqual(requests.filter((it) => it !== address), []);
    assert.equal(page.url(), address);
  } finally {
    await browser.close();
  }
}

/** Returns the locator for a stack's box. */
export const stack = (page, name) => {
  const at = graph.stacks.findIndex((it) => it.name === name);
  assert.notEqual(at, -1, name);
  return page.locator(`#stacks [data-at="${at}"]`);
};

/** Returns the sorted names of the highlighted stacks. */
export const highlighted = (page) => page.$$eval('.stack.near > title', (all) => (
  all.map((it) => it.textContent).sort()
));

/** Returns the zoom factor. */
export const scale = async (page) => {
  // Changes only take effect in the next frame.
  await page.evaluate(() => new Promise((go) => requestAnimationFrame(() => requestAnimationFrame(go))));
  return page.$eval('#view', (it) => it.transform.baseVal.consolidate().matrix.a);
};

/** Returns the name of the focused stack, or the ID of any other focused element. */
export const focused = (page) => page.evaluate(() => {
  const title = document.activeElement.querySelector(':scope > title');
  return title ? title.textContent : document.activeElement.id;
});

/** Returns the text of the details panel, or null if it's closed. */
export const panelText = async (page) => {
  const panel = page.locator('#panel');
  return await panel.isVisible() ? panel.innerText() : null;
};
