// The elements of the drawing, and the lines of each stack. The scripts load nothing, and never parse
// texts as HTML.

const { graph, root, links, gaps } = JSON.parse(document.getElementById('graph').textContent);
// in a webview of VS Code, the editor opens sources
const editor = typeof acquireVsCodeApi === 'function' ? acquireVsCodeApi() : null;

const byId = (id) => document.getElementById(id);
const picture = byId('picture');
const view = byId('view');
const panel = byId('panel');
const search = byId('search');
const found = byId('found');
const nodes = [...picture.querySelectorAll('.stack')];
const reads = [...picture.querySelectorAll('.reads')];
const shared = [...picture.querySelectorAll('.duplicate')];

const numbers = new Map(graph.stacks.map((it, at) => [it.name, at]));
const about = graph.stacks.map(() => ({
  owners: [], readers: [], lines: [], duplicates: [], overlaps: [],
}));
graph.dependencies.forEach((it, at) => {
  about[numbers.get(it.reader)].owners.push(at);
  about[numbers.get(it.owner)].readers.push(at);
});
[...graph.duplicate_lines, ...graph.overlap_lines].forEach((it, at) => {
  it.stacks.forEach((name) => about[numbers.get(name)].lines.push(at));
});
graph.duplicates.forEach((it, at) => {
  for (const name of new Set(it.claims.map((claim) => claim.stack))) {
    // other stacks can be left out of the graph
    if (numbers.has(name)) about[numbers.get(name)].duplicates.push(at);
  }
});
const rowsOf = (overlap) => [overlap.cause, ...overlap.others];
graph.overlaps.forEach((it) => {
  for (const name of new Set(rowsOf(it).map((row) => row.stack))) {
    if (numbers.has(name)) about[numbers.get(name)].overlaps.push(it);
  }
});
const ownerOf = (at) => numbers.get(graph.dependencies[at].owner);
const readerOf = (at) => numbers.get(graph.dependencies[at].reader);
const hasOnlyUses = (at) => graph.dependencies[at].only_uses;
