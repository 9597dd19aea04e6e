/**
 * npm runs this after each installation here, when there is nothing to do, and before it packs the repository for
 * somebody who installs it by its git URL. That package has its dependencies inside, which have to be built for it.
 */
import { cpSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buildPlugins, root } from './ready.mjs';
import { slim } from './slim.mjs';
import { writeStandalone } from './standalone.mjs';

const {
  npm_package_resolved: resolved,
  npm_command: command,
  PNPM_SCRIPT_SRC_DIR,
  COTERIE_PREPARED,
} = process.env;
/** pnpm runs `npm install` in a temporary clone. */
const forPnpm = PNPM_SCRIPT_SRC_DIR !== undefined && basename(root).startsWith('_tmp_');
/** In a clone, `npx coterie` links it into its cache. A build that failed there would break that entry for good. */
const linkedByNpx = command === 'exec' && /^(null$|file:)/.test(resolved ?? '');

if ((resolved !== undefined || forPnpm) && !linkedByNpx && COTERIE_PREPARED === undefined) {
  if (!(await buildPlugins())) process.exit(1);
  cpSync(join(root, 'templates'), join(root, 'packages/create-coterie/templates'), { recursive: true });
  // pnpm deletes node_modules before it packs.
  if (forPnpm) writeStandalone(root);
  // Only npm's temporary clone may lose files.
  else if (/\/_cacache\/tmp\/git-clone[^/]+\/$/.test(root)) slim(root);
}
