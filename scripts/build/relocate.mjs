/** Keeps the paths in a module's code valid when that code moves into `dist/bundle`. */
import { dirname, join, relative } from 'node:path';

/** Stands for the way from a chunk to `dist`, which is known only once the chunks are. */
const DIST = '%DIST%';
const URL_OF_FILE = /new URL\('([^']+)', import\.meta\.url\)/g;
const UNSUPPORTED = /import\.meta(?!\.(url|dirname)\b)|new URL\((?!'[^']+',)[^;]*?, import\.meta\.url\)/;
/** It is passed on as text, so it must not import a chunk. */
const AS_TEXT = 'modules/replay.js';

/**
 * A plugin for rolldown. A module that is named by `new URL('x.js', import.meta.url)`, as that of a thread is, becomes
 * an entry point. Addons and data files stay in place.
 * @param {string} dist
 * @param {readonly string[]} byPath the entry points that the code names as `'./dist/PATH'`
 */
export function relocate(dist, byPath) {
  return {
    name: 'relocate',
    transform(code, id) {
      const path = relative(dist, id);
      if (path.startsWith('..') || path === AS_TEXT) return undefined;
      const [unsupported] = UNSUPPORTED.exec(code) ?? [];
      if (unsupported) this.error(`${id}: ${unsupported} would have another meaning in a bundle`);
      const urlOf = (_, name) => {
        const target = join(dirname(path), name);
        const isEntry = target.endsWith('.js') && target !== AS_TEXT;
        if (isEntry) this.emitFile({ type: 'chunk', id: join(dist, target), fileName: target });
        return `new URL('${DIST}/${isEntry ? 'bundle/' : ''}${target}', import.meta.url)`;
      };
      const folder = `process.getBuiltinModule('node:path').join(import.meta.dirname, '${DIST}/${dirname(path)}')`;
      const moved = code
        .replace(URL_OF_FILE, urlOf)
        .replaceAll('import.meta.dirname', folder)
        .replace(/'\.\/dist\/([^']+)'/g, (text, name) =>
          byPath.includes(name) ? `'./dist/bundle/${name}'` : text,
        );
      // No line moves, so the source map stays.
      return moved === code ? undefined : { code: moved, map: null };
    },
    renderChunk: (code, { fileName }) => ({
      code: code.replaceAll(DIST, relative(join(dist, 'bundle', fileName, '..'), dist)),
      map: null,
    }),
  };
}
