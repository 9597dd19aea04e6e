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

/** A plugin for rolldown. */
export const oclif = {
  name: 'oclif',
  // oclif looks for the user's compiler.
  resolveId: { filter: { id: /^typescript$/ }, handler: (id) => ({ id, external: true }) },
  transform: {
    filter: { id: LIB },
    handler(code, id) {
      for (const [statement, name, value, library] of code.matchAll(IMPORT)) {
        if (!ON_DEMAND.includes(library)) continue;
        const use = new RegExp(`(?<![\\w.])${name}(?=[.(])`, 'g');
        code = code
          .replace(statement, `let ${name};`)
          .replace(use, `(${name} ??= ${value.replace('require', REQUIRE)})`);
      }
      const folder = `require('node:path').join(${MAIN}, '../${dirname(id.split(LIB)[1])}')`;
      code = code
        .replaceAll('__dirname', folder)
        // It loads all of semver, and Coterie needs a later Node.js than oclif does.
        .replace(/^checkNodeVersion\(\);$/m, '')
        .replace(
          "(await import('wsl-utils')).isWsl",
          "/microsoft|wsl/i.test(require('node:os').release()) && $&",
        );
      return { code, map: null };
    },
  },
};
