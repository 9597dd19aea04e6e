/** conda-forge's build with its shared libraries, for machines that cannot reach nodejs.org. micromamba checks the hashes. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const CHANNEL = 'https://conda.anaconda.org/conda-forge';
const pins = readFileSync(join(import.meta.dirname, 'conda-forge-x64.txt'), 'utf8')
  .trim()
  .split('\n');
const urls = pins.map((pin) => `${CHANNEL}/${pin}`);

export const [version] = /** @type {string[]} */ (/(?<=\/nodejs-)[\d.]+/.exec(urls.join()));

/** As in nodejs-org.mjs. */
export function download({ architecture, work, home, licenses }) {
  if (architecture !== 'x64' || process.arch !== 'x64')
    throw new Error("conda-forge's Node.js is pinned only for x64");
  const lock = join(work, 'lock.txt');
  writeFileSync(lock, ['@EXPLICIT', ...urls].join('\n'));
  const prefix = join(work, 'prefix');
  // OpenSSL has the path of its configuration compiled in.
  const places = ['--prefix', prefix, '--relocate-prefix', '/usr/lib/coterie'];
  execFileSync('micromamba', ['create', '--quiet', '--yes', ...places, '--file', lock]);
  const linked = execFileSync('ldd', [join(prefix, 'bin/node')], { encoding: 'utf8' });
  const libraries = linked
    .split('\n')
    .filter((line) => line.includes(prefix))
    .map((line) => `lib/${line.trim().split(' ')[0]}`);
  for (const path of ['bin/node', 'ssl/cert.pem', ...libraries])
    cpSync(realpathSync(join(prefix, path)), join(home, path));
  for (const record of readdirSync(join(prefix, 'conda-meta')).filter((file) => file.endsWith('.json'))) {
    const { name, link } = JSON.parse(readFileSync(join(prefix, 'conda-meta', record), 'utf8'));
    for (const texts of ['info/licenses', 'share/licenses']
      .map((path) => join(link.source, path))
      .filter(existsSync))
      cpSync(texts, join(licenses, name), { recursive: true });
  }
  return urls;
}
