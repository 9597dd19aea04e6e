/** Builds Debian packages with dpkg-deb. */
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { followPolicy } from './deb-policy.mjs';

const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' };

/**
 * @param {import('./build.mjs').Description} description
 * @returns the path of the new file
 */
export function buildDeb(description, { architecture }, { folder, output }) {
  const { name, summary, anyArchitecture, configuration = [], scripts } = description;
  // "~" sorts before the release; "-" would begin Debian's own revision.
  const version = description.version.replace('-', '~');
  const machine = anyArchitecture ? 'all' : ARCHITECTURES[architecture];
  followPolicy(name, architecture, folder);
  const fields = {
    Package: name,
    Version: version,
    Architecture: machine,
    Maintainer: 'The Coterie contributors',
    'Installed-Size': execFileSync('du', ['-sk', '--apparent-size', folder], { encoding: 'utf8' }).split(
      '\t',
    )[0],
    Section: 'admin',
    Priority: 'optional',
    ...description.deb,
    Description: [summary, ...description.description.trim().split('\n')].join('\n '),
  };
  const control = join(folder, 'DEBIAN');
  mkdirSync(control, { mode: 0o755 });
  const lines = Object.entries(fields).map(([field, value]) => `${field}: ${value}\n`);
  writeFileSync(join(control, 'control'), lines.join('').replaceAll('\n \n', '\n .\n'));
  if (configuration.length > 0) writeFileSync(join(control, 'conffiles'), `${configuration.join('\n')}\n`);
  const own = join(scripts, 'deb');
  for (const script of existsSync(own) ? readdirSync(own) : []) {
    cpSync(join(own, script), join(control, script));
    chmodSync(join(control, script), 0o755);
  }
  const file = join(output, `${name}_${version}_${machine}.deb`);
  // Debian 11 cannot unpack zstd, and xz's default level takes several times as long.
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zxz', '-z1', '--build', folder, file], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  rmSync(control, { recursive: true });
  return file;
}
