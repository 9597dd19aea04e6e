/**
 * An import of a built-in module loads it, and all that is behind its lazy exports. Most programs use few of
 * them, so the bundles load the larger ones at their first use.
 */
const LAZY = 'child_process crypto dgram fs fs/promises net perf_hooks readline util zlib'.split(' ');
const IMPORT = new RegExp(`^import \\{([^}\\n]*)\\} from 'node:(${LAZY.join('|')})';$`, 'gm');

/** A plugin for rolldown. */
export const lazyBuiltins = {
  name: 'lazy-builtins',
  transform: {
    filter: { code: "from 'node:" },
    async handler(source, id) {
      const define = {};
      const rest = source.replace(IMPORT, (_, names, builtin) => {
        const cache = `node_${builtin.replace('/', '_')}`;
        for (const [, name, local = name] of names.matchAll(/(\w+)(?: as (\w+))?/g))
          define[local] = `(${cache} ??= globalThis.process.getBuiltinModule('node:${builtin}')).${name}`;
        return `var ${cache};`;
      });
      if (rest === source) return undefined;
      const { transformSync } = await import('rolldown/utils');
      const { code, map, errors } = transformSync(id, rest, { define, sourcemap: true, tsconfig: false });
      if (errors.length > 0) this.error(errors[0]);
      return { code, map };
    },
  },
};
