/**
 * Bundles each compiled package into its `dist/bundle`, which is what it exports: Node.js takes longer to find and link
 * hundreds of modules than to run them. A bundle has no code of another package of Coterie.
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lazyBuiltins } from './builtins.mjs';
import { libraries } from './libraries.mjs';
import { oclif } from './oclif.mjs';
import { root } from './ready.mjs';
import { captureTimers, TIMER_NAMES } from './real-timers.mjs';
import { relocate } from './relocate.mjs';

/** The entry points that a package's code or its `bin` names by their paths. The others are in its package.json. */
const BY_PATH = {
  cli: ['main.js', 'help.js', 'commands'],
  core: ['adapters/daemon.js'],
  member: ['plugin.js'],
};
/**
 * Modules that are loaded together. A chunk has them with their imports, except those of an earlier chunk. By itself,
 * rolldown writes a chunk for each combination of entry points, and a file costs more time than some unused code.
 */
const CHUNKS = {
  cli: { main: ['main.js'], status: ['commands/status.js'] },
  'cli-kit': { kit: ['index.js', 'internal.js'] },
  contract: {
    portable: ['portable/index.js'],
    contract: ['index.js', 'client/index.js', 'host.js', 'internal.js', 'json.js'],
  },
  core: { project: ['adapters/project.js'], core: ['index.js', 'internal.js'] },
  define: { internal: ['internal.js'], define: ['index.js'] },
  http: {},
  member: {
    // The member's thread needs these too, but not the HTTP API, which the program's side imports.
    shared: [
      'ended.js',
      'engine-digest.js',
      'health.js',
      'local-engines.js',
      'local-services.js',
      'log.js',
      'nodelist.js',
      'port-stream.js',
      'refused.js',
      'token-timeout.js',
      'wire.js',
    ],
    member: ['index.js'],
  },
  web: {},
};
const CLIENT = { client: ['client.js', 'client/index.js'] };
/** Only a node loads these. Its ring must not wait for a built-in module later. */
const EAGER = /^(platform|transport-.*|udp-sockets)$/;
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
  const paths = [...named, ...(BY_PATH[name] ?? [])].filter((path) => path !== APART[name]);
  await bundle(name, dist, paths);
  if (name in APART) await bundle(name, dist, [APART[name]]);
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
async function bundle(name, dist, paths) {
  const { build } = await import('rolldown');
  const entries = paths.flatMap((path) => modulesAt(dist, path));
  const groups = Object.entries(CHUNKS[name] ?? CLIENT).map(([chunk, modules]) => ({
    name: chunk,
    test: (id) => modules.includes(id.slice(dist.length + 1)),
  }));
  await build({
    cwd: dist,
    input: Object.fromEntries(entries.map((path) => [path.slice(0, -'.js'.length), join(dist, path)])),
    platform: 'node',
    tsconfig: false,
    // The client for web pages uses the timers of its page.
    transform: { define: paths.includes(APART[name]) ? {} : TIMER_NAMES },
    preserveEntrySignatures: 'strict',
    plugins: [
      { name: 'source-maps', load: withSourceMap },
      libraries(name, dist),
      oclif(),
      { name: 'name-helper', renderChunk: inlineNameHelper },
      relocate(dist, BY_PATH[name] ?? []),
      !EAGER.test(name) && lazyBuiltins,
      captureTimers,
    ],
    output: {
      dir: join(dist, 'bundle'),
      // Without a hash, a running program still finds a chunk after a build or an installation.
      chunkFileNames: ({ name }) => `${name.replaceAll('/', '.')}.chunk.js`,
      sourcemap: true,
      // A stack trace needs only the positions, and a clone has the sources.
      sourcemapExcludeSources: true,
      keepNames: true,
      codeSplitting: { groups },
      // One character beyond Latin-1 doubles the memory for a file's source, in each thread.
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
      minifyInternalExports: false,
      comments: false,
    },
  });
}

/** The helper of `keepNames` would be a further file in each package. */
function inlineNameHelper(code) {
  const helper =
    "function __name(target, value) { return Object.defineProperty(target, 'name', { value }); }";
  return { code: code.replace(/^import \{ __name \} from .*/m, helper), map: null };
}

/** With the compiler's maps, those of the bundle lead to the TypeScript sources. */
function withSourceMap(file) {
  if (!existsSync(`${file}.map`)) return undefined;
  const code = readFileSync(file, 'utf8');
  return code.includes('//# sourceMappingURL=')
    ? { code, map: readFileSync(`${file}.map`, 'utf8') }
    : undefined;
}
