// Builds a .vsix package for one platform, with the server binary bundled. `.ci/package` runs this script.
//
//   npm run package -- --target x86_64-unknown-linux-gnu --server FILE [--out DIRECTORY]

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';

/** Maps each VS Code platform name to its Rust target. */
const TARGETS = {
  'alpine-arm64': 'aarch64-unknown-linux-musl',
  'alpine-x64': 'x86_64-unknown-linux-musl',
  'darwin-arm64': 'aarch64-apple-darwin',
  'darwin-x64': 'x86_64-apple-darwin',
  'linux-arm64': 'aarch64-unknown-linux-gnu',
  'linux-armhf': 'armv7-unknown-linux-gnueabihf',
  'linux-x64': 'x86_64-unknown-linux-gnu',
  'win32-arm64': 'aarch64-pc-windows-msvc',
  'win32-x64': 'x86_64-pc-windows-msvc',
};

const { values } = parseArgs({
  options: {
    target: { type: 'string' },
    server: { type: 'string' },
    out: { type: 'string', default: '.' },
  },
});

const extension = path.resolve(import.meta.dirname, '..');
const repository = findRepository(extension);

const platform = Object.keys(TARGETS).find(name => TARGETS[name] === values.target);
if (platform && values.server) {
  console.log(pack(platform, values.server));
} else {
  console.error(`pass --server, and --target with one of ${Object.values(TARGETS).join(', ')}`);
  process.exitCode = 2;
}

/** Packages the extension with the given server binary, and returns the path of the .vsix file. */
function pack(target, binary) {
  const server = path.join(extension, 'server');
  const license = path.join(extension, 'LICENSE');
  fs.rmSync(server, { recursive: true, force: true });
  fs.mkdirSync(server);
  const copy = path.join(server, serverName(target));
  fs.copyFileSync(binary, copy);
  fs.chmodSync(copy, 0o755);
  fs.copyFileSync(path.join(repository, 'docs/THIRD-PARTY-NOTICES.txt'), path.join(server, 'THIRD-PARTY-NOTICES.txt'));
  const licenses = ['LICENSE-MIT', 'LICENSE-APACHE'].map(name => fs.readFileSync(path.join(repository, name), 'utf8'));
  fs.writeFileSync(license, ['MIT or Apache 2.0, at your choice.', ...licenses].join('\n\n'));
  const { version } = JSON.parse(fs.readFileSync(path.join(extension, 'package.json'), 'utf8'));
  const out = path.resolve(values.out, `gantrycd-${target}-${version}.vsix`);
  fs.mkdirSync(path.dirname(out), { recursive: true });
  run(extension, process.execPath, [
    ...['node_modules/@vscode/vsce/vsce', 'package', '--target', target, '--out', out],
    ...['--no-dependencies', '--allow-missing-repository', '--no-rewrite-relative-links'],
  ]);
  fs.rmSync(server, { recursive: true });
  fs.rmSync(license);
  return out;
}

function serverName(target) {
  return target.startsWith('win32') ? 'gantrycd-ls.exe' : 'gantrycd-ls';
}

function run(cwd, command, args) {
  return execFileSync(command, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
}

/**
 * Finds the nearest ancestor that contains a `Cargo.toml`. A fixed relative path wouldn't do, because the tests package
 * a copy of the extension under `target`.
 */
function findRepository(directory) {
  const parent = path.dirname(directory);
  if (parent === directory) {
    throw new Error('the extension is not in a checkout of gantrycd-ls');
  }
  return fs.existsSync(path.join(parent, 'Cargo.toml')) ? parent : findRepository(parent);
}
