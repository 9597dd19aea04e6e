/** Prepares a clone: installs the packages that are missing, and builds. */
import { spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeCommonJsEntries } from './commonjs.mjs';
import { prune } from './prune.mjs';

export const root = fileURLToPath(new URL('../..', import.meta.url));
const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');

/**
 * Prepares for a cluster on this machine, and for nothing else, because somebody is waiting to see it. Returns whether
 * it worked.
 */
export async function readyToStart() {
  return (await install({ tools: false })) && (await buildPlugins());
}

/** Prepares for development, with what these further folders have. Returns whether it worked. */
export async function ready(...folders) {
  return (await install({ tools: true })) && (await build(...folders));
}

/** Builds what has changed, and checks its types. What was built without that check counts as changed. */
export function build(...folders) {
  return buildOnly('.', ...folders);
}

/** The same for some folders, and for the plugins, which a daemon loads without importing them. */
export async function buildOnly(...folders) {
  return (await compile('-b', ...folders, ...pluginFolders())) && bundle();
}

/** The output of a deleted command would be an entry point of a bundle, so this removes it first. */
async function bundle() {
  for (const path of projects())
    prune(join(root, path, read(join(path, 'tsconfig.json')).compilerOptions.outDir));
  writeCommonJsEntries(root);
  const script = (what, name) => step(what, process.execPath, join(import.meta.dirname, name));
  return (await script('Bundling', 'bundles.mjs')) && script('Compiling schemas', 'schemas.mjs');
}

/** Builds the packages for users, without a check of types. */
export async function buildPlugins() {
  return (await compile('-b', '--noCheck', ...pluginFolders(), 'src')) && bundle();
}

/** The folders that a whole build compiles. */
export function projects() {
  return read('tsconfig.json').references.map(({ path }) => path);
}

function pluginFolders() {
  return Object.keys(read('package.json').dependencies).map((name) => name.replace('@coterie/', 'packages/'));
}

function compile(...options) {
  return step('Building', process.execPath, tsc, ...options);
}

/** Runs a command of the project in its root, with the output of this process. Returns the exit code. */
export function run(command, ...args) {
  const done = spawnSync(command, args, { cwd: root, stdio: 'inherit' });
  if (done.error) console.error(`${command}: ${done.error.message}`);
  return done.status ?? 1;
}

/**
 * Installs the packages of the lock file, unless they are there. Returns whether it worked.
 * @param tools whether those are wanted that only development needs
 */
export async function install({ tools }) {
  if (process.platform === 'win32') {
    console.error(
      'Coterie does not run on Windows itself: run it in WSL 2, the Windows Subsystem for Linux.',
    );
    return false;
  }
  const [major, minor] = process.versions.node.split('.').map(Number);
  if (major < 20 || (major === 20 && minor < 19)) {
    console.error(`Coterie needs Node.js 20.19 or later; this is ${process.version}.`);
    return false;
  }
  // npm keeps a list of the packages in node_modules in a hidden lock file.
  const present = read('node_modules/.package-lock.json')?.packages ?? {};
  const withTools = tools || Object.values(present).some(({ dev }) => dev);
  const wanted = Object.entries(read('package-lock.json').packages).filter(
    ([path, { dev, optional }]) => /(^|\/)node_modules\//.test(path) && !optional && (withTools || !dev),
  );
  const missing = wanted.filter(
    ([path, { version }]) => present[path] === undefined || present[path].version !== version,
  );
  if (missing.length === 0) return true;
  // "npm ci" would delete the packages that a running cluster uses.
  const how = missing.length === wanted.length ? ['ci'] : ['install', '--no-save'];
  return step(`Installing ${missing.length} packages`, 'npm', ...how, ...(withTools ? [] : ['--omit=dev']));
}

/** Runs a command in the root of the repository. Shows that it is at work, and what it has printed if it fails. */
async function step(what, command, ...args) {
  const began = performance.now();
  const child = spawn(command, args, {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => output.push(chunk));
  child.once('error', ({ message }) => output.push(Buffer.from(`${command}: ${message}\n`)));
  // A step that has nothing to do ends before it is shown.
  let shown = '';
  const progress = setInterval(() => {
    process.stderr.write(shown === '' ? what : '.');
    shown = what;
  }, 500);
  const code = await new Promise((resolve) => child.once('close', resolve));
  clearInterval(progress);
  if (shown !== '') process.stderr.write(` ${((performance.now() - began) / 1000).toFixed(0)} s\n`);
  if (code !== 0) process.stderr.write(Buffer.concat(output));
  return code === 0;
}

function read(file) {
  try {
    return JSON.parse(readFileSync(join(root, file), 'utf8'));
  } catch {
    return undefined;
  }
}
