/**
 * Bundles each compiled package into its `dist/bundle`, because Node.js takes longer to find and link hundreds of
 * modules than to run them. `platform/src/processes/bundles.ts` loads the result. A bundle has only the code of its own
 * package.
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { isAbsolute, join, relative } from 'node:path';
import { root } from './ready.mjs';

/** A daemon, a member and the everyday commands load nothing of these. */
const UNBUNDLED = ['c-client', 'create-coterie', 'testkit'];
/** The modules that are imported by their path, and that no package.json names. */
const BY_PATH = {
  cli: ['main.js', 'help.js', 'commands'],
  core: ['adapters/daemon.js'],
  define: ['workers/queries/query-main.js', 'workers/actions/action-main.js', 'workers/trials/trial-main.js'],
  member: ['worker.js', 'seat-here.js', 'plugin.js'],
};
/** It has state from before the bundles are in use, which a second instance would lack. */
const RECORDER = 'modules/record.js';

await inlinePortable();

for (const name of readdirSync(join(root, 'packages'))) {
  const dist = join(root, 'packages', name, 'dist');
  const [built, json] = [join(dist, '.tsbuildinfo'), join(dist, '../package.json')];
  if (UNBUNDLED.includes(name) || !existsSync(built) || !existsSync(json)) continue;
  const list = join(dist, 'bundle/entries.json');
  if (timeOf(list) > Math.max(...[built, json, import.meta.filename].map(timeOf))) continue;
  const named = readFileSync(json, 'utf8').match(/(?<="\.\/dist\/)[^"]+/g) ?? [];
  const entries = [...new Set([...named, ...(BY_PATH[name] ?? [])].flatMap((path) => modulesAt(dist, path)))];
  rmSync(join(dist, 'bundle'), { recursive: true, force: true });
  // Written last: without the list, the bundle is not used.
  writeFileSync(list, JSON.stringify(await bundle(dist, entries)));
}

/** Pages load the folder of the HTTP client as it is, so it gets a copy of what it takes from the SDK. */
async function inlinePortable() {
  const [contract, http] = ['contract', 'http'].map((name) => join(root, 'packages', name, 'dist'));
  const file = join(http, 'client/portable.js');
  if (timeOf(file) > Math.max(...[contract, http].map((dist) => timeOf(join(dist, '.tsbuildinfo'))))) return;
  rmSync(join(http, 'bundle'), { recursive: true, force: true });
  const { build } = await import('rolldown');
  await build({
    cwd: contract,
    input: 'portable/index.js',
    tsconfig: false,
    output: { file, comments: false },
  });
}

function timeOf(file) {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

function modulesAt(dist, path) {
  const paths = statSync(join(dist, path)).isDirectory()
    ? readdirSync(join(dist, path), { recursive: true }).map((below) => join(path, below))
    : [path];
  return paths.filter((each) => each.endsWith('.js') && each !== RECORDER);
}

/** Entries share chunks, so each module has one instance. Returns the file of each entry. */
async function bundle(dist, entries) {
  const { build } = await import('rolldown');
  const files = entries.map((path) => [path, path.replaceAll('/', '.')]);
  await build({
    cwd: dist,
    input: Object.fromEntries(files.map(([path, file]) => [file, join(dist, path)])),
    external: (id) => !id.startsWith('.') && !isAbsolute(id),
    platform: 'node',
    tsconfig: false,
    treeshake: false,
    preserveEntrySignatures: 'strict',
    plugins: [{ name: 'import-meta', transform: (code, id) => keepLocation(code, relative(dist, id)) }],
    output: {
      dir: join(dist, 'bundle'),
      entryFileNames: '[name]',
      keepNames: true,
      minify: false,
      minifyInternalExports: false,
      comments: false,
    },
  });
  return Object.fromEntries(files);
}

/** Workers, addons and data files are found from where the compiler has put a module. */
function keepLocation(code, path) {
  const url = `new URL(${JSON.stringify(`../${path}`)}, import.meta.url).href`;
  const pathTo = (target) =>
    `process.getBuiltinModule('node:path').join(import.meta.dirname, ${JSON.stringify(target)})`;
  const members = { url, filename: pathTo(`../${path}`), dirname: pathTo(join('..', path, '..')) };
  return code.replace(/\bimport\.meta\b\.?(\w*)/g, (text, member) => {
    if (!(member in members)) throw new Error(`${path}: ${text} would have another meaning in a bundle`);
    return members[member];
  });
}
