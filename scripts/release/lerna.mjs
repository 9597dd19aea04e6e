#!/usr/bin/env node
/**
 * `npx lerna`. lerna brings more packages than everything else together, and only a release needs it. So it is in a
 * folder of its own, and the first use installs it there.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../build/ready.mjs';

const folder = join(import.meta.dirname, 'lerna');
const lerna = join(folder, 'node_modules', 'lerna', 'dist', 'cli.js');

// It would leave out the root, the peer dependencies and the manifests.
if (process.argv[2] === 'version') {
  console.error('Make a version with "npm version patch".');
  process.exit(1);
}
if (!existsSync(lerna) && run('npm', 'ci', '--prefix', folder) !== 0) process.exit(1);
// For the scripts of create-coterie. Unlike npm, lerna does not tell them its command.
if (process.argv[2] === 'publish') process.env.COTERIE_PUBLISHING = '1';
const { status } = spawnSync(process.execPath, [lerna, ...process.argv.slice(2)], { stdio: 'inherit' });
process.exitCode = status ?? 1;
