import { CoterieError } from '@coterie/sdk';

/** This module, or a file of the package's own bundle. */
const INSTALLED =
  /\/(dist\/refuse-bundle|([^/]*@coterie|packages)\/member[^/]*\/dist\/bundle\/[^/]+)\.js(\?.*)?$/;

declare const __turbopack_context__: unknown;
declare const __webpack_require__: unknown;

/** @throws CoterieError COTERIE_E_MEMBER_BUNDLED if this code is not in the file in which it was installed */
export function refuseBundle(): void {
  // A bundle in CommonJS has no such URL.
  const url = import.meta.url as string | undefined;
  // These bundlers keep the URL of the original file. Some hosts of React define webpack's name as a global.
  const isCopy =
    typeof __turbopack_context__ !== 'undefined' ||
    (typeof __webpack_require__ !== 'undefined' && !('__webpack_require__' in globalThis));
  if (!isCopy && url !== undefined && INSTALLED.test(url)) return;
  throw new CoterieError(
    'COTERIE_E_MEMBER_BUNDLED',
    'the member cannot run from a bundle: it loads its thread, its engines and their native parts from node_modules. ' +
      'Mark "coterie" and "@coterie/*" as external, and ship node_modules with the bundle. ' +
      'esbuild: --packages=external; webpack: externals; Rollup and Vite: external; Next.js: serverExternalPackages. ' +
      'SvelteKit bundles devDependencies, so list "coterie" under dependencies in package.json. ' +
      'See docs/building/frameworks.md.',
  );
}
