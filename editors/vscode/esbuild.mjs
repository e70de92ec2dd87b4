// Bundles the extension into `dist`. With --tests, it bundles the tests that run inside VS Code into `out` instead.
import { build } from 'esbuild';

const tests = process.argv.includes('--tests');
await build({
  entryPoints: tests ? { tests: 'test/inside.ts' } : { extension: 'src/extension.ts' },
  outdir: tests ? 'out' : 'dist',
  bundle: true,
  platform: 'node',
  target: 'node20',
  format: 'cjs',
  external: ['vscode'],
  minify: !tests,
  sourcemap: tests,
  logLevel: 'warning',
});
