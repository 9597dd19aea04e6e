/** The binary of Node.js's makers. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const version = '24.24.0';
/** Of `bin/node`. */
const SHA256 = {
  x64: '33a44002e9325102d5c6b62ded489d780fa5de598991538bc3c83187718ce48f',
  arm64: 'b8f5804352b9aa4f85b08680b5f0f9d98b3fa1f8962ba6666b81bc9d4e1bc04d',
};

/** Writes the program into `home`, and its licences into `licenses`. Returns the URLs of what it has downloaded. */
export function download({ architecture, work, home, licenses }) {
  const name = `node-v${version}-linux-${architecture}`;
  const url = new URL(
    `${process.env.NODEJS_ORG_MIRROR ?? 'https://nodejs.org/dist'}/v${version}/${name}.tar.gz`,
  );
  const archive = join(work, 'node.tar.gz');
  // Unlike fetch, curl uses the machine's proxy.
  execFileSync('curl', ['--fail', '--silent', '--show-error', '--location', '--output', archive, url.href]);
  execFileSync('tar', [
    'xzf',
    archive,
    '-C',
    work,
    '--strip-components=1',
    `${name}/bin/node`,
    `${name}/LICENSE`,
  ]);
  const source = url.origin + url.pathname;
  const hash = createHash('sha256')
    .update(readFileSync(join(work, 'bin/node')))
    .digest('hex');
  if (hash !== SHA256[architecture])
    throw new Error(`bin/node of ${source} has the SHA-256 ${hash} instead of ${SHA256[architecture]}`);
  cpSync(join(work, 'bin/node'), join(home, 'bin/node'));
  cpSync(join(work, 'LICENSE'), join(licenses, 'LICENSE'));
  return [source];
}
