// The panel with the details of the selected stack, and the highlighting of its neighbours.

let near = [];
const bring = (elements) => {
  near.forEach((it) => it.classList.remove('near', 'chosen'));
  near = elements || [];
  near.forEach((it) => it.classList.add('near'));
  picture.classList.toggle('dimmed', elements !== null);
};
const around = (stack) => {
  const { owners, readers, lines, duplicates, overlaps } = about[stack];
  const others = duplicates.flatMap((it) => graph.duplicates[it].claims)
    .concat(overlaps.flatMap(rowsOf));
  const beside = others.map((it) => numbers.get(it.stack)).filter((it) => it !== undefined);
  const stacks = new Set([stack, ...owners.map(ownerOf), ...readers.map(readerOf), ...beside]);
  return [
    ...[...stacks].map((it) => nodes[it]),
    ...owners.map((it) => reads[it]),
    ...readers.map((it) => reads[it]),
    ...lines.map((it) => shared[it]),
  ];
};
const lines = (stack) => {
  const { owners, readers, lines } = about[stack];
  return [...owners, ...readers].map((it) => reads[it]).concat(lines.map((it) => shared[it]));
};
nodes.forEach((node, stack) => {
  const hover = (is) => lines(stack).forEach((it) => it.classList.toggle('hover', is));
  node.addEventListener('pointerenter', () => hover(true));
  node.addEventListener('pointerleave', () => hover(false));
});

const element = (name, attributes, ...children) => {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key === 'onclick') made.addEventListener('click', value);
    else made.setAttribute(key, value);
  }
  made.append(...children);
  return made;
};
const counted = (count, one, more) => `${count} ${count === 1 ? one : more || `${one}s`}`;

const encoded = (path) => path.split('/').map(encodeURIComponent).join('/');
const isWhole = (path) => /^([/\\]|[A-Za-z]:)/.test(path);
// A link to a source, from the template for links. Without a source, only the text.
const link = (text, source) => {
  const shown = element('code', {}, text);
  if (!source) return shown;
  const { line, character } = source.range.start;
  const whole = isWhole(source.path) || !root ? source.path : `${root}/${source.path}`;
  const path = encoded(`/${whole.replace(/\\/g, '/').replace(/^\/+/, '')}`);
  const values = {
    path,
    relative: encoded(source.path),
    line: line + 1,
    column: character + 1,
  };
  const href = links.replace(/\{(path|relative|line|column)\}/g, (_, key) => values[key]);
  const open = (event) => {
    if (!editor) return;
    event.preventDefault();
    editor.postMessage({ type: 'open', path: whole, line, character });
  };
  const title = `${source.path}:${line + 1}`;
  const attributes = { href, title, target: '_blank', rel: 'noopener noreferrer', onclick: open };
  return element('a', attributes, shown);
};
// A link to a page of another repository. Without a URL, only the text.
const webLink = (text, url) => {
  const shown = element('code', {}, text);
  return url ? element('a', { href: url, target: '_blank', rel: 'noopener noreferrer' }, shown) : shown;
};
// A row of another repository has `url`, and no address if that repository is hidden.
const rowLink = (row, fallback) => (
  'url' in row ? webLink(row.address ?? fallback, row.url) : link(row.address ?? fallback, row.source)
);
const other = (name) => {
  const stack = numbers.get(name);
  if (stack === undefined) return element('span', {}, `${name} (not shown)`);
  const go = () => {
    choose(stack);
    byId('chosen').focus();
  };
  return element('button', { type: 'button', class: 'other', onclick: go }, name);
};
const identity = (it) => element(
  'div',
  {},
  element('code', {}, it.cloud_identity_id || ''),
  element('span', { class: 'faint' }, ` ${it.type}${it.cloud_identity_realm ? ` in realm ${it.cloud_identity_realm}` : ''}`),
);
// Longer lists are cut.
const MAX_ITEMS = 100;
const list = (items, made, total = items.length) => {
  const rows = items.slice(0, MAX_ITEMS).map((it) => element('li', {}, ...made(it)));
  if (total > rows.length) {
    rows.push(element('li', { class: 'faint' }, rows.length ? `and ${total - rows.length} more` : 'too many in this graph to list'));
  }
  return element('ul', {}, ...rows);
};
const action = (it) => (it.kind === 'uses'
  ? [it.grade === 'possible' ? ' may use ' : ' uses ', rowLink(it.owner, 'a resource'), it.grade === 'named' ? ' by name in ' : ' in ', element('code', {}, it.attribute)]
  : [' reads ', rowLink(it.owner, it.kind === 'inferred' ? 'a resource' : 'the state')]);
const dependency = (at, name) => {
  const { objects, total, to_objects: count } = graph.dependencies[at];
  return [
    element('div', {}, other(graph.dependencies[at][name]), element('span', { class: 'faint' }, count ? ` ${counted(count, 'object')}` : '')),
    list(objects, (it) => [
      ...(it.kind === 'inferred' ? [identity(it)] : []),
      ...(WHEN[it.when] ? [element('div', { class: 'shared' }, WHEN[it.when])] : []),
      it.kind === 'declared'
        ? element('div', {}, 'declared in ', rowLink(it.reader, it.reader.source?.path ?? 'its configuration'))
        : element('div', {}, rowLink(it.reader, 'a resource'), ...action(it)),
    ], total),
  ];
};
const WHEN = {
  'now': '',
  'until-applied': 'your change resolves this once it is applied',
  'after-apply': 'your change introduces this with the next apply',
};
const ago = (seconds) => {
  const minutes = Math.max(0, Math.floor((Date.now() / 1000 - seconds) / 60));
  if (minutes < 1) return 'less than a minute';
  if (minutes < 60) return counted(minutes, 'minute');
  if (minutes < 2880) return counted(Math.floor(minutes / 60), 'hour');
  return counted(Math.floor(minutes / 1440), 'day');
};
const facts = (it) => {
  if (it.elsewhere) {
    const { repository, url } = it.elsewhere;
    return [element('p', { class: 'faint' }, 'In another repository', ...(repository ? [': ', webLink(repository, url)] : []))];
  }
  const parts = [it.state
    ? element('p', {}, `${counted(it.rows, 'resource')}, ${counted(it.claims, 'known object')}`)
    : element('p', { class: 'faint' }, 'No state is available.')];
  if (it.state && it.state.modified !== null) {
    const written = new Date(it.state.modified * 1000).toLocaleString();
    parts.push(element('p', { class: 'faint', title: written }, `State written ${ago(it.state.modified)} ago`));
  }
  for (const { path, problem } of it.unreadable) {
    parts.push(element('p', { class: 'warning' }, `${path}: ${problem}`));
  }
  if (it.source) parts.push(element('p', {}, link(it.source.path, it.source)));
  if (it.cycle !== null) {
    const circle = graph.cycles[it.cycle].flatMap((name, at) => [at ? ', ' : '', other(name)]);
    parts.push(element('p', { class: 'warning' }, 'Part of a dependency cycle, so these stacks have no apply order: ', ...circle));
  }
  return parts;
};
const details = (stack) => {
  const it = graph.stacks[stack];
  const { owners, readers, duplicates, overlaps } = about[stack];
  const close = { type: 'button', class: 'close', 'aria-label': 'Close', title: 'Close (Esc)' };
  const parts = [
    element('button', { ...close, onclick: () => leave() }, '×'),
    element('h2', { id: 'chosen', tabindex: '-1' }, it.name),
    ...facts(it),
  ];
  const section = (title, items) => {
    if (items.length) parts.push(element('h3', {}, title), ...items);
  };
  const harms = graph.harms.filter((harm) => [harm.stack, ...harm.victims].includes(it.name));
  section('Breaking changes and conflicts', harms.length ? [list(harms, (harm) => [
    element('div', { class: 'shared' }, harm.title),
    element('div', {}, other(harm.stack), ' ', link(harm.address ?? harm.source.path, harm.source)),
  ])] : []);
  for (const [title, all, name, isUse] of [
    ['Reads from', owners, 'owner', false],
    ['Read by', readers, 'reader', false],
    ['Uses objects in', owners, 'owner', true],
    ['Used by', readers, 'reader', true],
  ]) {
    const listed = all.filter((at) => hasOnlyUses(at) === isUse);
    section(`${title} ${counted(listed.length, 'stack')}`, listed.flatMap((at) => dependency(at, name)));
  }
  section(
    `Manages ${counted(duplicates.length, 'object')} also managed elsewhere`,
    duplicates.length ? [list(duplicates.map((at) => graph.duplicates[at]), (group) => [
      identity(group),
      ...(WHEN[group.when] ? [element('div', { class: 'shared' }, WHEN[group.when])] : []),
      list(group.claims, (claim) => [other(claim.stack), ' ', rowLink(claim, 'a resource')]),
    ])] : [],
  );
  section(
    `${counted(overlaps.length, 'overlap')} with other stacks`,
    overlaps.length ? [list(overlaps, (overlap) => [
      element('div', { class: 'shared' }, `${overlap.relation}: ${overlap.harm}`),
      list(rowsOf(overlap), (row) => [other(row.stack), ' ', rowLink(row, 'a resource')]),
    ])] : [],
  );
  return parts;
};
