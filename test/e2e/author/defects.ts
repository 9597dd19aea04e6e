import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** A defect of a plugin. */
export interface Defect {
  /** Completes "a plugin that ...". */
  readonly title: string;
  /** The files of the defective plugin `odd`, on top of those of a valid one; undefined if it is not installed. */
  readonly odd?: Package | undefined;
  /** A second plugin, for defects that need two. */
  readonly other?: Package;
  /** The lines of the plugin's section in corosync.conf. */
  readonly section?: string;
  /** Set if the daemon finds the defect only when it runs the plugin. */
  readonly running?: true;
  /** The code of the daemon's first message. */
  readonly code: string;
}

interface Package {
  readonly manifest?: Readonly<Record<string, unknown>>;
  /** The text of each file by its path; null for a missing file; `-> TARGET` for a symbolic link. */
  readonly files?: Readonly<Record<string, string | null>>;
}

const SCHEMA = {
  type: 'object',
  properties: { keep: { type: 'integer', minimum: 1, maximum: 100 } },
};

/** The source of an engine, with this body of its class. */
function engine(body: string, service = 2000): string {
  return `import { Config, ServiceEngine, definePlugin, inject, token } from '@coterie/sdk';
class OddEngine { ${body} }
ServiceEngine({ name: 'odd', service: ${service} })(OddEngine);
if (OddEngine.wants) inject(OddEngine.wants)(OddEngine, undefined, 0);
export const plugin = definePlugin({ engines: [OddEngine] });
`;
}

const entry = (text: string): Package => ({ files: { 'dist/plugin.js': text } });

export const defects: readonly Defect[] = [
  { title: 'is a dependency, and is not installed', odd: undefined, code: 'COTERIE_E_PLUGIN_NOT_INSTALLED' },
  {
    title: 'has a manifest of a newer version',
    odd: { manifest: { manifest: 9 } },
    code: 'COTERIE_E_MANIFEST_VERSION',
  },
  {
    title: 'has an unknown key in its manifest',
    odd: { manifest: { require: ['cpg@1'] } },
    code: 'COTERIE_E_MANIFEST',
  },
  {
    title: 'has the same name as a built-in section of corosync.conf',
    odd: { manifest: { name: 'totem' } },
    code: 'COTERIE_E_PLUGIN_NAME',
  },
  {
    title: 'claims to work with every future SDK',
    odd: { manifest: { sdk: '>=0.1.0' } },
    code: 'COTERIE_E_PLUGIN_SDK_RANGE',
  },
  {
    title: 'needs another version of the SDK',
    odd: { manifest: { sdk: '^9.0.0' } },
    code: 'COTERIE_E_PLUGIN_SDK_VERSION',
  },
  {
    title: 'brings an incompatible SDK of its own',
    odd: {
      files: { 'node_modules/@coterie/sdk/package.json': '{ "name": "@coterie/sdk", "version": "9.0.0" }' },
    },
    code: 'COTERIE_E_SDK_DUPLICATE',
  },
  {
    title: 'brings an SDK of a release that is too old',
    odd: {
      files: { 'node_modules/@coterie/sdk/package.json': '{ "name": "@coterie/sdk", "version": "0.1.9" }' },
    },
    code: 'COTERIE_E_RELEASE_TOO_OLD',
  },
  {
    title: 'was not built, so its entry module is missing',
    odd: { files: { 'dist/plugin.js': null } },
    code: 'COTERIE_E_PLUGIN_ENTRY',
  },
  {
    title: 'has its entry module outside its package',
    odd: { files: { 'dist/plugin.js': '-> ../../../package.json' } },
    code: 'COTERIE_E_PLUGIN_ENTRY',
  },
  {
    title: 'takes a service number that is reserved',
    odd: { manifest: { service: { number: 100 } } },
    code: 'COTERIE_E_PLUGIN_RESERVED',
  },
  {
    title: 'has the service number of another plugin',
    odd: {},
    other: { manifest: { name: 'other', provides: [] } },
    code: 'COTERIE_E_PLUGIN_DUPLICATE',
  },
  {
    title: 'has the name of another plugin',
    odd: {},
    other: { manifest: { service: { name: 'other', number: 2001 }, provides: [] } },
    code: 'COTERIE_E_PLUGIN_DUPLICATE',
  },
  {
    title: 'requires a capability that no plugin provides',
    odd: { manifest: { requires: ['quorum@2'] } },
    code: 'COTERIE_E_PLUGIN_REQUIRES',
  },
  {
    title: 'requires a plugin that requires it',
    odd: { manifest: { requires: ['other@1'] } },
    other: {
      manifest: { name: 'other', service: { number: 2001 }, provides: ['other@1'], requires: ['odd@1'] },
    },
    code: 'COTERIE_E_PLUGIN_CYCLE',
  },
  {
    title: 'has an invalid schema',
    odd: {
      files: {
        'config.schema.json': '{ "type": "object", "properties": { "keep": { "type": "number of lines" } } }',
      },
    },
    code: 'COTERIE_E_PLUGIN_SCHEMA',
  },
  {
    title: 'gets an unknown setting from corosync.conf',
    odd: {},
    section: 'kepe: 10',
    code: 'COTERIE_E_CONFIG_UNKNOWN_KEY',
  },
  {
    title: 'gets a value out of range from corosync.conf',
    odd: {},
    section: 'keep: 0',
    code: 'COTERIE_E_CONFIG_VALUE',
  },
  {
    title: 'has one service number in its manifest and another in its decorator',
    odd: entry(engine('', 2001)),
    running: true,
    code: 'COTERIE_E_PLUGIN_MISMATCH',
  },
  {
    title: 'does not export a plugin',
    odd: entry('export default {};\n'),
    running: true,
    code: 'COTERIE_E_PLUGIN_EXPORT',
  },
  {
    title: 'throws when it is imported',
    odd: entry("throw new Error('out of order');\n"),
    running: true,
    code: 'COTERIE_E_PLUGIN_IMPORT',
  },
  {
    title: 'has a native part for other platforms only',
    odd: entry(
      "import { createRequire } from 'node:module';\n" +
        "createRequire(import.meta.url)('node-gyp-build')(new URL('..', import.meta.url).pathname);\n",
    ),
    running: true,
    code: 'COTERIE_E_PLUGIN_IMPORT',
  },
  {
    title: 'has a constructor parameter without @inject',
    odd: entry(engine('constructor(cluster) {}')),
    running: true,
    code: 'COTERIE_E_INJECT_PARAMETER',
  },
  {
    title: 'extends a class with injected parameters, and has no constructor',
    odd: entry(
      engine('').replace(
        'class OddEngine',
        'class Wise { constructor(config) {} }\ninject(Config)(Wise, undefined, 0);\nclass OddEngine extends Wise',
      ),
    ),
    running: true,
    code: 'COTERIE_E_INJECT_INHERITED',
  },
  {
    title: 'asks for something that no plugin provides',
    odd: entry(engine("static wants = token('Oracle'); constructor(oracle) {}")),
    running: true,
    code: 'COTERIE_E_INJECT_TOKEN',
  },
  {
    title: 'has a constructor that throws',
    odd: entry(engine("constructor() { throw new Error('out of order'); }")),
    running: true,
    code: 'COTERIE_E_INJECT_CONSTRUCTOR',
  },
  {
    title: 'does not finish starting',
    odd: entry(engine('start() { return new Promise(() => {}); }')),
    running: true,
    code: 'COTERIE_E_PLUGIN_TIMEOUT',
  },
];

/** Writes the plugins of a defect into the node_modules of a daemon's project, and returns its dependencies. */
export function install({ odd, other }: Defect, project: string): Record<string, string> {
  if (odd !== undefined) write(join(project, 'node_modules/odd'), 'odd', odd);
  if (other !== undefined) write(join(project, 'node_modules/other'), 'other', other);
  return { odd: '*', ...(other === undefined ? {} : { other: '*' }) };
}

function write(folder: string, name: string, { manifest, files }: Package): void {
  const coterie = {
    manifest: 1,
    kind: 'engine',
    name: 'odd',
    entry: './dist/plugin.js',
    sdk: '^0.1.0',
    service: { number: 2000 },
    provides: ['odd@1'],
    config: './config.schema.json',
    ...manifest,
  };
  const all: Record<string, string | null> = {
    'package.json': JSON.stringify({ name, version: '1.0.0', type: 'module', coterie }),
    'config.schema.json': JSON.stringify(SCHEMA),
    'dist/plugin.js': engine(''),
    ...files,
  };
  for (const [path, text] of Object.entries(all)) {
    if (text === null) continue;
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    if (text.startsWith('-> ')) symlinkSync(text.slice(3), join(folder, path));
    else writeFileSync(join(folder, path), text);
  }
}
