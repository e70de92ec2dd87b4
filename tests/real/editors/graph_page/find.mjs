// Tests that the search finds stacks by name, resource address, ID and realm.

import assert from 'node:assert/strict';
import { focused, highlighted, scenario, panelText } from './browser.mjs';

await scenario(async (page) => {
  const search = page.locator('#search');
  const found = () => page.locator('#found li').allInnerTexts();
  const searchFor = async (text) => {
    await search.fill(text);
    return found();
  };
  await page.keyboard.press('/');
  assert.equal(await focused(page), 'search');
  assert.equal(await search.inputValue(), '');

  assert.deepEqual(await searchFor('SHOP/W'), ['shop/web\nstack']);
  assert.deepEqual(await highlighted(page), ['shop/web']);
  assert.deepEqual(await searchFor('alone'), ['Alone\nstack']);
  assert.deepEqual(await searchFor('arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1'), [
    'arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1\nmanaged by: network',
    'arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1\nread by: shop/web',
  ]);
  assert.deepEqual(await highlighted(page), ['network', 'shop/web']);
  assert.deepEqual(await searchFor('aws_lb.web'), [
    'aws_lb.web\nin shop/web',
    'data.aws_lb.web\nin shop/orders',
  ]);
  assert.deepEqual(await searchFor('live'), ['live\nrealm in shared/a', 'live\nrealm in shared/b']);
  assert.deepEqual(await searchFor('missing'), []);
  assert.equal(await page.locator('#status').textContent(), '0 stacks found');
  assert.equal(await search.getAttribute('aria-expanded'), 'false');

  // Select the second result with the keyboard.
  await searchFor('shared/');
  assert.equal(await search.getAttribute('aria-expanded'), 'true');
  assert.equal(await search.getAttribute('aria-activedescendant'), 'found-0');
  await page.keyboard.press('ArrowDown');
  assert.equal(await search.getAttribute('aria-activedescendant'), 'found-1');
  await page.keyboard.press('Enter');
  assert.match(await panelText(page), /shared\/b/);
  assert.equal(await focused(page), 'shared/b');
  assert.equal(await page.locator('#found').isVisible(), false);

  // Select a result with the mouse.
  await searchFor('ring/b');
  await page.locator('#found li').first().click();
  assert.match(await panelText(page), /ring\/b/);
  assert.equal(await focused(page), 'ring/b');

  // Escape clears the search, but keeps the selected stack.
  await page.keyboard.press('/');
  await searchFor('network');
  await page.keyboard.press('Escape');
  assert.equal(await search.inputValue(), '');
  assert.match(await panelText(page), /ring\/b/);
  assert.deepEqual(await highlighted(page), ['ring/a', 'ring/b']);
});
