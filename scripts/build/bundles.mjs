/**
 * Bundles each compiled package into its `dist/bundle`, which is what it exports: Node.js takes longer to find and link
 * hundreds of modules than to run them. A bundle has no code of another package of Coterie.
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { root } from './ready.mjs';
import { relocate } from './relocate.mjs';

/** The entry points that a package's code or its `bin` names by their paths. The others are in its package.json. */
const BY_PATH = {
  cli: ['main.js', 'help.js', 'commands'],
  core: ['adapters/daemon.js'],
  member: ['plugin.js'],
};
/** Pages load it from its folder, so it shares no chunk. */
const APART = { http: 'client/index.js' };
const TOOLS = [
  ...readdirSync(import.meta.dirname).map((name) => join(import.meta.dirname, name)),
  join(root, 'node_modules/.package-lock.json'),
];

await inlinePortable();

for (const name of readdirSync(join(root, 'packages'))) {
  const dist = join(root, 'packages', name, 'dist');
  const [built, json, stamp] = ['.tsbuildinfo', '../package.json', 'bundle/.built'].map((path) =>
    join(dist, path),
  );
  if (!existsSync(built) || !existsSync(json)) continue;
  if (timeOf(stamp) > Math.max(...[built, json, ...TOOLS].map(timeOf))) continue;
  rmSync(join(dist, 'bundle'), { recursive: true, force: true });
  const named = readFileSync(json, 'utf8').match(/(?<="\.\/dist\/bundle\/)[^"]+/g);
  if (named === null) continue;
  await bundle(
    dist,
    named.filter((path) => path !== APART[name]),
    BY_PATH[name] ?? [],
  );
  if (name in APART) await bundle(dist, [APART[name]], []);
  writeFileSync(stamp, '');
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
  return paths.filter((each) => each.endsWith('.js'));
}

/** Entry points share chunks, so each module has one instance. */
async function bundle(dist, named, byPath) {
  const { build } = await import('rolldown');
  const entries = [...named, ...byPath].flatMap((path) => modulesAt(dist, path));
  await build({
    cwd: dist,
    input: Object.fromEntries(entries.map((path) => [path.slice(0, -'.js'.length), join(dist, path)])),
    external: (id) => !id.startsWith('.') && !isAbsolute(id),
    platform: 'node',
    tsconfig: false,
    preserveEntrySignatures: 'strict',
    plugins: [{ name: 'source-maps', load: withSourceMap }, relocate(dist, byPath)],
    output: {
      dir: join(dist, 'bundle'),
      // Without a hash, a running program still finds a chunk after a build or an installation.
      chunkFileNames: ({ name }) => `${name.replaceAll('/', '.')}.chunk.js`,
      sourcemap: true,
      keepNames: true,
      minify: false,
      minifyInternalExports: false,
      comments: false,
    },
  });
}

/** With the compiler's maps, those of the bundle lead to the TypeScript sources. */
function withSourceMap(file) {
  if (!existsSync(`${file}.map`)) return undefined;
  const code = readFileSync(file, 'utf8');
  return code.includes('//# sourceMappingURL=')
    ? { code, map: readFileSync(`${file}.map`, 'utf8') }
    : undefined;
}
