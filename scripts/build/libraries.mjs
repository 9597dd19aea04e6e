/** The libraries that every start loads are part of the bundles. All others are loaded from node_modules. */
import { readdirSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { isAbsolute, join } from 'node:path';

/** By package. What these import is inlined too. */
const INLINED = {
  cli: ['string-width', 'wrap-ansi'],
  'cli-kit': ['@oclif/core', 'string-width'],
  config: ['fastest-levenshtein'],
  contract: ['@exodus/bytes', 'reflect-metadata'],
  core: ['semver', 'tsyringe'],
  define: ['devalue'],
  platform: ['es-module-lexer', 'import-meta-resolve'],
};
/** These have state, so the other packages take them from the bundle that has them. */
const SHARED = { '@oclif/core': '@coterie/cli-kit/internal', 'reflect-metadata': '@coterie/contract' };

const NAME = /^(@[^/]+\/)?[^/]+/;
const FOLDER = /^.*\/node_modules\/(@[^/]+\/)?[^/]+/;

/** A plugin for rolldown, for the package of this name, whose modules are in `dist`. */
export function libraries(name, dist) {
  return {
    name: 'libraries',
    resolveId: {
      filter: { id: /^[^.\0]/ },
      handler(id, importer) {
        if (isAbsolute(id) || isBuiltin(id) || !importer?.startsWith(dist)) return undefined;
        return INLINED[name]?.includes(NAME.exec(id)?.[0])
          ? undefined
          : { id: SHARED[id] ?? id, external: true };
      },
    },
    generateBundle() {
      const foreign = [...this.getModuleIds()].filter((id) => !id.startsWith(dist));
      const folders = new Set(foreign.flatMap((id) => FOLDER.exec(id)?.[0] ?? []));
      const source = [...folders].map(licenseOf).sort().join('\n\n');
      if (source !== '') this.emitFile({ type: 'asset', fileName: 'third-party-licenses.txt', source });
    },
  };
}

function licenseOf(folder) {
  const read = (file) => readFileSync(join(folder, file), 'utf8');
  const { name, version, license } = JSON.parse(read('package.json'));
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|(copyright)?notice)/i.test(file));
  return [`${name} ${version} (${license})`, ...files.map(read)].join('\n\n');
}
