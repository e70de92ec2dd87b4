// The lists of harm and of gaps in the coverage. In an editor, a button closes a gap.

/** @type {(title: string, items: object[], describe: (item: object) => (Node | string)[]) => void} */
const addOverview = (title, items, describe) => {
  if (!items.length) return;
  const section = element('details', {}, element('summary', {}, title), list(items, describe));
  section.addEventListener('toggle', () => { if (fits) fit(move); });
  byId('overview').append(section);
};
/** @type {(argument: object) => HTMLElement} */
const fetchButton = (argument) => element(
  'button',
  { type: 'button', onclick: () => editor.postMessage({ type: 'refresh', argument }) },
  'Fetch',
);

addOverview(
  `Breaking changes and conflicts: ${counted(graph.harms.length, 'finding')}`,
  graph.harms,
  (harm) => [other(harm.stack), `: ${harm.title}`],
);
addOverview(
  `Not compared: ${counted(gaps.length, 'reason')}`,
  gaps,
  (gap) => [gap.message, ...(editor && gap.refresh ? [' ', fetchButton(gap.refresh)] : [])],
);
