/** What Debian's policy asks of the files of every package. lintian checks it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../scripts/build/ready.mjs';

const STRIP = { x64: 'x86_64-linux-gnu-strip', arm64: 'aarch64-linux-gnu-strip' };

/** @param {string} name of the package whose files are below `folder` */
export function followPolicy(name, architecture, folder) {
  const changelog = join(folder, 'usr/share/doc', name, 'changelog');
  copyFileSync(join(root, 'CHANGELOG.md'), changelog);
  chmodSync(changelog, 0o644);
  execFileSync('gzip', ['-9nr', ...[changelog, join(folder, 'usr/share/man')].filter(existsSync)]);

  const overrides = join(import.meta.dirname, name, 'lintian-overrides');
  if (existsSync(overrides)) {
    const place = join(folder, 'usr/share/lintian/overrides');
    mkdirSync(place, { recursive: true });
    copyFileSync(overrides, join(place, name));
    execFileSync('chmod', ['-R', 'u=rwX,go=rX', join(place, '..')]);
  }

  const binaries = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /(^|\.)node$|^coterie-(goodbye|keeper)$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name));
  for (const addon of binaries.filter((file) => file.endsWith('.node'))) chmodSync(addon, 0o644);
  if (binaries.length === 0) return;
  const options = ['--strip-unneeded', '--remove-section=.comment'];
  const { error, status } = spawnSync(STRIP[architecture], [...options, ...binaries], { stdio: 'inherit' });
  if (error && 'code' in error && error.code === 'ENOENT')
    console.error(`There is no ${STRIP[architecture]} (binutils): the binaries keep their symbols.`);
  else if (status !== 0) throw new Error(`${STRIP[architecture]} failed with code ${status}`);
}
