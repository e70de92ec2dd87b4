// Opens the page in a browser. Errors, console messages and network requests fail the test.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

// installed below the target directory
const require = createRequire(`${process.env.GANTRYCD_BROWSER}/`);
const { chromium } = require('playwright-core');

/** The JSON document of the same graph. */
export const graph = JSON.parse(readFileSync(process.env.GANTRYCD_GRAPH, 'utf8'));

const address = pathToFileURL(process.env.GANTRYCD_PAGE).href;

/** Runs a test on the page in a new window. */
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
    // the requests of all windows and service workers
    context.on('request', (it) => requests.push(it.url()));
    context.on('console', (it) => messages.push(`${it.type()}: ${it.text()}`));
    context.on('weberror', (it) => messages.push(String(it.error())));
    // Only a test that hangs reaches this limit, also on a busy machine.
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

/** The element of a stack. */
export const stack = (page, name) => {
  const at = graph.stacks.findIndex((it) => it.name === name);
  assert.notEqual(at, -1, name);
  return page.locator(`#stacks [data-at="${at}"]`);
};

/** The sorted names of the highlighted stacks. */
export const highlighted = (page) => page.$$eval('.stack.near > title', (all) => (
  all.map((it) => it.textContent).sort()
));

/** The zoom factor. */
export const scale = async (page) => {
  // changes are visible in the next frame
  await page.evaluate(() => new Promise((go) => requestAnimationFrame(() => requestAnimationFrame(go))));
  return page.$eval('#view', (it) => it.transform.baseVal.consolidate().matrix.a);
};

/** The name of the focused stack, or the id of another focused element. */
export const focused = (page) => page.evaluate(() => {
  const title = document.activeElement.querySelector(':scope > title');
  return title ? title.textContent : document.activeElement.id;
});

/** The text of the panel, or null if it is closed. */
export const panelText = async (page) => {
  const panel = page.locator('#panel');
  return await panel.isVisible() ? panel.innerText() : null;
};
