// Tests that clicking a stack shows its details in a panel, and highlights its neighbors.

import assert from 'node:assert/strict';
import { graph, highlighted, scenario, stack, panelText } from './browser.mjs';

const { objects } = graph.dependencies.find((it) => it.reader === 'shop/web');
const { source } = objects.find((it) => it.type === 'aws_vpc').owner;

await scenario(async (page) => {
  assert.equal(await panelText(page), null);
  await stack(page, 'shop/web').click();
  assert.deepEqual(await highlighted(page), ['network', 'shop/orders', 'shop/web']);
  const text = await panelText(page);
  for (const part of [
    'shop/web\n',
    '3 resources, 1 known object',
    'Reads from 1 stack',
    'network 2 objects',
    'arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1 aws_vpc',
    'data.aws_vpc.main reads aws_vpc.main',
    'Read by 1 stack',
    'shop/orders 1 object',
    'data.aws_lb.web reads aws_lb.web',
  ]) assert.ok(text.includes(part), `${part}\n---\n${text}`);
  assert.match(text, /State written .+ ago/);
  assert.ok(!text.includes('also managed elsewhere'), text);

  // Links in the panel lead to other stacks.
  await page.locator('#panel .other', { hasText: 'network' }).click();
  assert.match(await panelText(page), /^×?\s*network\n/);
  assert.equal(await page.evaluate(() => document.activeElement.id), 'chosen');

  // The panel lists duplicates with their realms.
  await stack(page, 'shared/a').click();
  const shared = await panelText(page);
  for (const part of [
    'Manages 1 object also managed elsewhere',
    'arn:aws:s3:::logs aws_s3_bucket in realm live',
    'shared/a aws_s3_bucket.x',
    'shared/b aws_s3_bucket.x',
  ]) assert.ok(shared.includes(part), `${part}\n---\n${shared}`);
  assert.deepEqual(await highlighted(page), ['shared/a', 'shared/b']);
  assert.equal(await page.locator('.duplicate.near').count(), 1);

  // Breaking changes come first, and destroying a duplicate isn't presented as resolving it.
  assert.match(await page.locator('#summary').textContent(), /^Next apply: 1 deletion\./);
  await stack(page, 'loss/b').click();
  const loss = await panelText(page);
  assert.match(
    loss,
    /Breaking changes and conflicts\s+The next apply destroys a bucket managed by stack `loss\/b`\s+loss\/a aws_s3_bucket.x\s+Manages/i,
  );
  assert.ok(!loss.includes('resolves'), loss);

  await stack(page, 'ring/a').click();
  assert.match(await panelText(page), /Part of a dependency cycle, so these stacks have no apply order: ring\/a, ring\/b/);

  // Stack names are escaped.
  const odd = graph.stacks.find((it) => it.name.startsWith('odd')).name;
  await stack(page, odd).click();
  assert.equal(await page.locator('#chosen').textContent(), odd);
  assert.equal(await page.locator('#panel img').count(), 0);

  // Dragging pans the graph without selecting a stack.
  const box = await stack(page, 'network').boundingBox();
  await page.mouse.move(box.x + 10, box.y + 10);
  await page.mouse.down();
  await page.mouse.move(box.x + 60, box.y + 40, { steps: 4 });
  await page.mouse.up();
  const moved = await stack(page, 'network').boundingBox();
  assert.deepEqual([moved.x - box.x, moved.y - box.y].map(Math.round), [50, 30]);
  assert.ok((await panelText(page)).includes(odd));

  // Clicking the background closes the panel.
  const { x, y } = await page.locator('#picture').boundingBox();
  await page.mouse.click(x + 5, y + 5);
  assert.equal(await panelText(page), null);
  assert.deepEqual(await highlighted(page), []);

  // A resource address links to its source file.
  await stack(page, 'shop/web').click();
  const link = page.locator('#panel a', { hasText: /^aws_vpc.main$/ });
  const href = await link.getAttribute('href');
  assert.match(href, /^file:\/\/\/.*\/network\/main\.tf$/);
  assert.equal(await link.getAttribute('title'), `network/main.tf:${source.range.start.line + 1}`);
});
