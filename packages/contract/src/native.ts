import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

/** What node-gyp-build exports. */
interface NodeGypBuild {
  (folder: string): unknown;
  /** Returns the path of the file to load. */
  resolve(folder: string): string;
}

/**
 * Loads the native addon of a package that depends on node-gyp-build. The package's folder `native` contains the
 * sources and their binding.gyp, and `native/prebuilds` contains prebuilt binaries for some platforms. A local build in
 * `native` takes precedence over a prebuilt binary.
 * @param home the URL of the package's folder, which must end with a slash
 * @throws Error if the addon cannot be loaded. The message names the package, gives the reason, and says how to build
 * the addon.
 */
export function loadNative<Exports>(home: URL): Exports {
  // Bun aborts the process at the first call of libuv, which these parts use.
  if ('bun' in process.versions) throw new Error('the native parts need Node.js, and do not run in Bun');
  const require = createRequire(new URL('package.json', home));
  const build = require('node-gyp-build') as NodeGypBuild;
  const { name } = require('./package.json') as { name: string };
  const folder = fileURLToPath(new URL('native', home));
  const remedy = `To build it, type: npm --prefix ${fileURLToPath(home)} run build:native`;
  try {
    build.resolve(folder);
  } catch (cause) {
    const musl = /\blibc=musl\b/.test((cause as Error).message) ? ' with musl' : '';
    const platform = `${process.platform}-${process.arch}${musl}`;
    // The sources are written for Linux.
    const advice = process.platform === 'linux' ? ` ${remedy}` : '';
    throw new Error(`${name} has no native part for ${platform}.${advice}`, { cause });
  }
  try {
    return build(folder) as Exports;
  } catch (cause) {
    const [reason] = (cause as Error).message.split('\n');
    throw new Error(`the native part of ${name} does not load: ${reason}. ${remedy}`, { cause });
  }
}
