import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { packageJsonIn } from 'create-coterie';
import { usage } from '../usage.js';
import { refusal, type Change } from './protocol.js';

const OWN_NAME = /^(@coterie\/[\w-]+|(create-)?coterie)(@|$)/;

/** Reads or fetches each plugin once, so that all nodes receive the same bytes. */
export function tarballsOf(
  plugins: readonly string[],
  { remove, ignoreScripts }: Pick<Change, 'remove' | 'ignoreScripts'>,
): Change['tarballs'] {
  const names = [...remove];
  const files: string[] = [];
  const read = (path: string): Change['tarballs'][number] => {
    const name = packageJsonIn(path)?.name;
    if (name === undefined) throw usage(`${path} is no tarball of a package: make one with "npm pack"`);
    const file = basename(path).replace(/(\.tgz)?$/, '.tgz');
    if (names.includes(name) || files.includes(file))
      throw usage(`${names.includes(name) ? name : file} is named twice`);
    names.push(name);
    files.push(file);
    return { file, data: readFileSync(path, 'base64') };
  };
  return plugins.map((plugin) => {
    const isPath = /^[./]|^[^:]*\.(tgz|tar|tar\.gz)$/.test(plugin);
    const stats = isPath ? statSync(plugin, { throwIfNoEntry: false }) : undefined;
    if (isPath && stats === undefined) throw usage(`${plugin} does not exist`);
    if (isPath) return read(resolve(plugin));
    if (OWN_NAME.test(plugin))
      throw usage(`${plugin} is part of Coterie, which a rollout does not fetch or upgrade`);
    const folder = mkdtempSync(join(tmpdir(), 'coterie-rollout-'));
    try {
      const args = [
        'pack',
        `--pack-destination=${folder}`,
        '--loglevel=error',
        ...(ignoreScripts ? ['--ignore-scripts'] : []),
      ];
      const { status, error, stderr } = spawnSync('npm', [...args, '--', plugin], { encoding: 'utf8' });
      if (status !== 0) throw refusal(`"npm pack ${plugin}" has failed: ${error?.message ?? stderr.trim()}`);
      return read(join(folder, readdirSync(folder)[0]!));
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}
