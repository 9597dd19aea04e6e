/**
 * npm runs this after each installation here, when there is nothing to do, and before it packs the repository for somebody
 * who installs it by its git URL. That package has its dependencies inside, which have to be built for it.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buildPlugins, root } from './ready.mjs';

const {
  npm_package_resolved: resolved,
  npm_command: command,
  PNPM_SCRIPT_SRC_DIR,
  COTERIE_PREPARED,
} = process.env;
/** pnpm runs `npm install` in a temporary clone. */
const forPnpm = PNPM_SCRIPT_SRC_DIR !== undefined && basename(root).startsWith('_tmp_');
/** In a clone, `npx coterie` links it into its cache. A build that failed there would break that entry for good. */
const linkedByNpx = command === 'exec' && /^(null$|file:)/.test(resolved);

if ((resolved !== undefined || forPnpm) && !linkedByNpx && COTERIE_PREPARED === undefined) {
  if (!(await buildPlugins())) process.exit(1);
  cpSync(join(root, 'templates'), join(root, 'packages/create-coterie/templates'), { recursive: true });
  if (forPnpm) bundleInDist();
}

/** pnpm deletes node_modules before it packs. So what npm would bundle goes to dist/node_modules, where dist finds it too. */
function bundleInDist() {
  const listing = execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
    cwd: root,
    env: { ...process.env, COTERIE_PREPARED: '1' },
    maxBuffer: 2 ** 26,
  });
  const [{ files }] = Object.values(JSON.parse(listing.toString()));
  for (const { path } of files)
    if (/^(node_modules|bin)\//.test(path))
      cpSync(join(root, path), join(root, 'dist', path), { dereference: true });
  const file = join(root, 'package.json');
  const json = JSON.parse(readFileSync(file, 'utf8'));
  for (const name of Object.keys(json.bin)) json.bin[name] = `dist/${json.bin[name]}`;
  json.coterie.from = 'dist';
  writeFileSync(file, JSON.stringify(json, undefined, 2));
}
