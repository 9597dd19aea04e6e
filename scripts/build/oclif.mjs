/** oclif loads all its libraries at once, also those for spinners, help and installed plugins. */
import { dirname } from 'node:path';

/** An ordinary command does not use these. They stay in node_modules, and are loaded at their first use. */
const ON_DEMAND = [
  'ansi-escapes',
  'clean-stack',
  'cli-spinners',
  'ejs',
  'lilconfig',
  'minimatch',
  'node:child_process',
  'node:perf_hooks',
  'node:readline',
  'wordwrap',
  'wrap-ansi',
];
const IMPORT = /^const (\w+) = ((?:__importDefault\()?require\(["']([^"']+)["']\)\)?);$/gm;
const LIB = /\/node_modules\/@oclif\/core\/lib\//;
const MAIN = "require.resolve('@oclif/core')";
const REQUIRE = `require('node:module').createRequire(${MAIN})`;

/**
 * Each has a text of oclif, and returns its replacement in a file of this folder.
 *
 * @type {[string, (folder: string) => string][]}
 */
const PATCHES = [
  ['__dirname', (folder) => `require('node:path').join(${MAIN}, '../${folder}')`],
  // It loads all of semver, and Coterie needs a later Node.js than oclif does.
  ['\ncheckNodeVersion();', () => '\n'],
  ["(await import('wsl-utils')).isWsl", () => "/microsoft|wsl/i.test(require('node:os').release()) && $&"],
];

/** A plugin for rolldown. It fails a build with oclif in which a patch has matched nothing. */
export function oclif() {
  const unmatched = new Set([...ON_DEMAND, ...PATCHES.map(([text]) => text)]);
  return {
    name: 'oclif',
    // oclif looks for the user's compiler.
    resolveId: { filter: { id: /^typescript$/ }, handler: (id) => ({ id, external: true }) },
    transform: {
      filter: { id: LIB },
      handler(code, id) {
        for (const [statement, name, value, library] of code.matchAll(IMPORT)) {
          if (!ON_DEMAND.includes(library)) continue;
          const use = new RegExp(`(?<![\\w.])${name}(?=[.(])`, 'g');
          if (use.test(code)) unmatched.delete(library);
          code = code
            .replace(statement, `let ${name};`)
            .replace(use, `(${name} ??= ${value.replace('require', REQUIRE)})`);
        }
        for (const [text, replacement] of PATCHES) {
          if (code.includes(text)) unmatched.delete(text);
          code = code.replaceAll(text, replacement(dirname(id.split(LIB)[1])));
        }
        return { code, map: null };
      },
    },
    generateBundle() {
      if (unmatched.size > 0 && [...this.getModuleIds()].some((id) => id.includes('/@oclif/core/')))
        this.error(`oclif no longer has what ${import.meta.filename} patches: ${[...unmatched].join(', ')}`);
    },
  };
}
