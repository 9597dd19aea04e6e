import { readdirSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { defineConfig } from 'oxlint';

/** What the sources of a package may import of ours: the arrows of docs/internals/architecture.md, which only run downwards. */
const arrows = {
  contract: [],
  define: ['contract'],
  sdk: ['contract', 'define'],
  totem: ['contract'],
  config: ['contract', 'totem'],
  observe: ['contract', 'totem', 'config'],
  platform: ['contract', 'totem', 'config', 'observe'],
  core: ['contract', 'totem', 'config', 'observe', 'platform'],
  testkit: [
    'contract',
    'define',
    'sdk',
    'totem',
    'config',
    'observe',
    'platform',
    'core',
    'engine-confdb',
    'engine-cpg',
    'engine-history',
    'engine-locks',
    'engine-quorum',
    'udp-sockets',
    'transport-udp',
    'transport-knet',
  ],
  'udp-sockets': ['sdk'],
  'cli-kit': ['sdk'],
  '{engine,ipc,store}-*': ['sdk'],
  'transport-*': ['sdk', 'udp-sockets'],
  metrics: ['sdk'],
  http: ['sdk'],
  web: ['sdk'],
  'create-coterie': ['sdk'],
  member: ['sdk', 'config', 'platform', 'core', 'engine-history', 'http'],
};

/** Those of the arrows whose packages are plugins. */
const plugins = /^(\{engine,ipc,store\}-\*|transport-\*|metrics|web)$/;

/** A plugin of ours can do only what anybody's can. */
const noInternal = {
  regex: '^@coterie/[^/]+/internal$',
  message: 'Plugins use only public entry points.',
};
/** Libraries for plugins and programs, which are held to the same rule. */
const unprivileged = ['define', 'http', 'udp-sockets'];

/** The libraries of `contract`. Each imports only the other folders, which say what a plugin is and what it gets. */
const contractLibraries = ['client', 'replication', 'history', 'transport-parts'];
/** The folders of `define`, and which of the others each may import. The first three run anywhere, and only `ring` in the ring's thread. */
const sharedByAll = ['wire', 'storage', 'definition'];
const defineLayers = {
  wire: ['storage'],
  storage: ['wire'],
  definition: sharedByAll,
  handlers: sharedByAll,
  history: [...sharedByAll, 'handlers'],
  client: [...sharedByAll, 'handlers', 'history', 'workers'],
  workers: [...sharedByAll, 'handlers', 'client'],
  ring: [...sharedByAll, 'handlers', 'history', 'client', 'workers'],
};
/** These gather the exports of several layers. */
const contractEntryPoints = 'packages/contract/src/{index,host,internal}.ts';

function noOtherLibrary(own) {
  const refused = contractLibraries.filter((library) => library !== own);
  return {
    regex: `^(?:\\.\\.?/)+(?:(?:${refused.join('|')})/|(?:index|host|internal)\\.js$)`,
    message: 'This folder of the contract may import no other library of it, and no entry point.',
  };
}

function onlyDefineLayers(allowed) {
  const refused = Object.keys(defineLayers).filter((layer) => !allowed.includes(layer));
  return {
    regex: `^(?:\\.\\./)+(?:(?:define-engine|internal)\\.js$|(?:${refused.join('|')})/)`,
    message: `This folder of define may import only ${allowed.join(', ')}.`,
  };
}

const outsideOwnPackage = {
  regex: '^\\.\\./.*/(src|dist|test)/',
  message: 'Import another package by its name.',
};

const packages = readdirSync(new URL('packages', import.meta.url));

const testFolders = readdirSync(new URL('test', import.meta.url)).filter(
  (name) => !/^dist-test$|\./.test(name),
);

/** For the files so many levels below a folder of `test/`. They may still import the types of built packages. */
function onlyOwnTestFolder(depth) {
  return {
    regex: `^(?:\\.\\./){${depth + 1},}(?:test/)?(?:${testFolders.join('|')})/`,
    message:
      'Move what several folders of tests need to test/support, and import it as @coterie/test-support.',
  };
}

/** @param clients whether the clients of engines are allowed, too */
function onlyOurs(allowed, clients = false) {
  const refused = packages.filter(
    (name) => !allowed.includes(name) && !(clients && name.startsWith('engine-')),
  );
  const names = refused.map((name) => `${name}(?:/|$)`);
  const engines = packages.filter((name) => name.startsWith('engine-') && !allowed.includes(name));
  if (clients) names.push(`(?:${engines.join('|')})(?:$|/[^c])`);
  const reach =
    allowed.length > 0 ? `only ${allowed.map((name) => `@coterie/${name}`).join(', ')}` : 'nothing of ours';
  return {
    regex: `^@coterie/(?:${names.join('|')})`,
    message: `This package may import ${reach}: dependencies run downwards only.`,
  };
}

/** A server of its own would not run in the simulator, and its clients could keep the token waiting. */
const noHttp = {
  regex: '^(node:)?(http|https|http2)$',
  message: 'Use the HttpListener port of the SDK.',
};

/** With those that exist only with `node:` in front. */
const nodeModules = [...builtinModules.filter((name) => !name.startsWith('_')), 'sea', 'sqlite', 'test'];

function noNodeBut(allowed) {
  const refused = nodeModules.filter((name) => !allowed.includes(name));
  return {
    regex: `^(?:node:(?:${refused.join('|')})|(?:${nodeModules.join('|')}))(?:/|$)`,
    message: 'Pure code: get it through a port of the SDK.',
  };
}

const noNode = noNodeBut([]);
/** The same with what computes only: paths and their spelling. */
const noNodeInput = noNodeBut(['path', 'url', 'util']);

const noPlatform = { regex: '^@coterie/platform', message: 'Pure code: get it through a port of the SDK.' };

const impureGlobals = [
  ...['process', 'performance', 'console', 'fetch', 'crypto', 'globalThis', 'global', 'require'],
  ...['setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'clearInterval', 'queueMicrotask'],
];

/** Where pure code makes a Date of a time that it was given. */
const dates = 'packages/observe/src/trace/ring-line.ts';

const globals = impureGlobals.map((name) => ({
  name,
  message: 'Pure code: get it through a port of the SDK.',
}));

const sansIo = {
  'no-restricted-globals': ['error', ...globals, { name: 'Date', message: 'Use the Clock port.' }],
  'no-restricted-properties': [
    'error',
    { object: 'Math', property: 'random', message: 'Use the Random port.' },
  ],
};

function imports(...patterns) {
  return { 'no-restricted-imports': ['error', { patterns }] };
}

/** Rules without settings, beyond the category `correctness`. */
const errors = [
  ...['eqeqeq', 'no-fallthrough', 'no-var', 'prefer-const', 'prefer-rest-params'],
  'prefer-spread',
  ...[
    'ban-ts-comment',
    'no-array-constructor',
    'no-explicit-any',
    'no-misused-promises',
    'no-namespace',
    'no-require-imports',
    'no-unnecessary-type-constraint',
    'no-unsafe-function-type',
    'only-throw-error',
  ].map((rule) => `typescript/${rule}`),
];

/** Rules of the category `correctness` that object to what this project does on purpose. */
const exempt = [
  // Terminal output and logs are searched for control characters.
  'no-control-regex',
  // Ports and callbacks are declared as methods, but need no `this`.
  'typescript/unbound-method',
  // `void` discards the value of an arrow function's expression.
  'typescript/no-meaningless-void-operator',
  // Messages show values of unknown type.
  'typescript/no-base-to-string',
  'typescript/restrict-template-expressions',
];

export default defineConfig({
  plugins: ['import', 'typescript'],
  categories: { correctness: 'error' },
  options: { typeAware: true, denyWarnings: true },
  ignorePatterns: [
    '**/node_modules/',
    '**/dist/',
    '**/dist-test/',
    '**/build/',
    '!scripts/build/',
    '**/prebuilds/',
    'coverage/',
    'templates/',
  ],
  rules: {
    ...Object.fromEntries(errors.map((rule) => [rule, 'error'])),
    ...Object.fromEntries(exempt.map((rule) => [rule, 'off'])),
    'no-constant-condition': ['error', { checkLoops: false }],
    'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
    // So a package adds its codes to those of the SDK.
    'typescript/no-empty-object-type': ['error', { allowInterfaces: 'with-single-extends' }],
    'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
  },
  overrides: [
    // Imports of types vanish in the build, so only the executive and its libraries are held to the stricter rule.
    {
      files: ['{packages,examples}/*/src/**/*.ts'],
      rules: { 'import/no-cycle': ['error', { ignoreTypes: true }] },
    },
    {
      files: ['packages/{contract,define,core,platform,cli}/src/**/*.ts'],
      rules: { 'import/no-cycle': ['error', { ignoreTypes: false }] },
    },
    {
      files: ['packages/*/src/**/*.ts'],
      excludeFiles: ['packages/cli/**'],
      rules: { 'no-console': 'error' },
    },
    {
      files: ['test/**/*.ts', '{packages,examples}/*/test/**/*.ts'],
      rules: {
        // Tests sort small values to compare them, and spread instances and ASCII text.
        'typescript/require-array-sort-compare': 'off',
        'typescript/no-misused-spread': 'off',
        'no-restricted-properties': [
          'error',
          {
            object: 'Date',
            property: 'now',
            message: 'Clocks are set while tests run: use performance.now().',
          },
        ],
      },
    },
    {
      files: ['scripts/**'],
      rules: imports({
        regex: '^(?:\\.\\./)+packaging/',
        message: 'packaging/ builds on scripts/: move what both need to scripts/.',
      }),
    },
    ...[0, 1, 2, 3].map((depth) => ({
      files: [`test/*/${'*/'.repeat(depth)}*.{ts,mjs}`],
      rules: imports(onlyOwnTestFolder(depth)),
    })),
    ...Object.entries(arrows).map(([name, allowed]) => ({
      files: [`packages/${name}/src/**/*.ts`],
      rules: imports(
        outsideOwnPackage,
        onlyOurs(allowed, name === 'member'),
        ...(plugins.test(name) ? [noHttp] : []),
        ...(plugins.test(name) || unprivileged.includes(name) ? [noInternal] : []),
      ),
    })),
    {
      files: ['packages/contract/src/**/*.ts'],
      excludeFiles: [contractEntryPoints],
      rules: imports(outsideOwnPackage, onlyOurs(arrows.contract), noOtherLibrary()),
    },
    ...contractLibraries.map((library) => ({
      files: [`packages/contract/src/${library}/**/*.ts`],
      rules: imports(outsideOwnPackage, onlyOurs(arrows.contract), noOtherLibrary(library)),
    })),
    {
      files: ['packages/contract/src/portable/**/*.ts'],
      rules: imports({
        regex: '^(?:[^.]|\\.\\.)',
        message: 'This folder also runs in browsers, and imports only its own files.',
      }),
    },
    ...Object.entries(defineLayers).map(([layer, allowed]) => ({
      files: [`packages/define/src/${layer}/**/*.ts`],
      rules: imports(
        outsideOwnPackage,
        onlyOurs(arrows.define),
        noInternal,
        onlyDefineLayers([layer, ...allowed]),
      ),
    })),
    {
      // The views across engines are their clients. All other commands come with their plugins.
      files: ['packages/cli/src/**/*.ts'],
      rules: imports(
        outsideOwnPackage,
        onlyOurs([
          ...['sdk', 'cli-kit', 'config', 'observe', 'core', 'testkit', 'create-coterie', 'store-leveldb'],
          ...['engine-admin', 'engine-cfg', 'engine-confdb', 'engine-cpg', 'engine-history', 'engine-quorum'],
          'engine-sam',
        ]),
        {
          regex: '^@coterie/(?:engine|store)-[a-z]+$',
          message: 'Import the client of an engine, not the engine.',
        },
      ),
    },
    {
      // Commands and doctor checks run in the CLI, as clients: no daemon loads them.
      files: ['packages/*/src/cli/**/*.ts'],
      rules: imports(outsideOwnPackage, onlyOurs(['sdk', 'cli-kit', 'engine-confdb']), noInternal),
    },
    {
      // As anybody's: examples may import what a plugin or a program of a user imports.
      files: ['examples/*/src/**/*.ts'],
      rules: imports(outsideOwnPackage, onlyOurs(['sdk', 'member'], true), noInternal),
    },
    {
      files: ['packages/totem/src/**/*.ts'],
      rules: { ...sansIo, ...imports(outsideOwnPackage, onlyOurs(arrows.totem), noNode) },
    },
    ...['config', 'observe', 'core'].map((name) => ({
      files: [`packages/${name}/src/**/*.ts`],
      excludeFiles: [`packages/${name}/src/adapters/**`],
      rules: { ...sansIo, ...imports(outsideOwnPackage, onlyOurs(arrows[name]), noNodeInput, noPlatform) },
    })),
    // Its deprecated aliases.
    {
      files: ['packages/core/src/index.ts'],
      rules: imports(outsideOwnPackage, onlyOurs(arrows.core), noNode),
    },
    { files: [dates], rules: { 'no-restricted-globals': ['error', ...globals] } },
  ],
});
