// Tests that the page's Content Security Policy blocks injected scripts and all network requests.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { scenario } from './browser.mjs';

const asked = [];
const server = createServer((request, answer) => {
  asked.push(request.url);
  answer.setHeader('Access-Control-Allow-Origin', '*').end();
}).listen(0, '127.0.0.1');
await once(server, 'listening');
const elsewhere = `http://127.0.0.1:${server.address().port}`;

await scenario(async (page, { messages, requests }) => {
  await page.evaluate(async (from) => {
    const add = (name, properties) => document.body.append(Object.assign(document.createElement(name), properties));
    add('script', { textContent: 'globalThis.ran = true' });
    add('script', { src: `${from}/script.js` });
    add('img', { src: `${from}/picture.png` });
    add('p', { innerHTML: '<b onclick="globalThis.ran = true">b</b>' });
    document.querySelector('p > b').click();
    await fetch(from).catch(() => {});
  }, elsewhere);
  assert.equal(await page.evaluate(() => globalThis.ran), undefined);
  // The browser reports five violations: two scripts, an image, an event handler and a request.
  assert.ok(messages.length >= 5, messages.join('\n'));
  const isPolicy = (it) => it.includes('Content Security Policy');
  assert.ok(messages.every(isPolicy), messages.join('\n'));
  // These were expected, so keep `scenario` from failing on them.
  messages.length = 0;
  requests.length = 0;
});
assert.deepEqual(asked, []);
server.close();
