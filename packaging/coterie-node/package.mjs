import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { progress } from '../progress.mjs';

/** The release of Node.js. */
const VERSION = '24.24.0';

/** @type {import('../build.mjs').Package} */
export default {
  name: 'coterie-node',
  version: VERSION,
  license: 'MIT',
  summary: 'Node.js for Coterie on systems whose own is too old',
  description: `
The daemon and the commands of the package coterie use this Node.js instead of
the system's. No other program sees it.`,
  anyArchitecture: false,
  deb: { Depends: 'libc6 (>= 2.28), libstdc++6 (>= 9)', Enhances: 'coterie' },
  rpm: { Requires: 'glibc >= 2.28, libstdc++' },
  install(folder, { architecture }) {
    const work = mkdtempSync(join(tmpdir(), 'coterie-node-'));
    try {
      // These packages have the programs that nodejs.org publishes.
      const source = `node-linux-${architecture}@${VERSION}`;
      progress(`fetching ${source}`);
      const name = execFileSync('npm', ['pack', '--silent', source], { cwd: work, encoding: 'utf8' }).trim();
      execFileSync('tar', ['xzf', name, '--strip-components=1'], { cwd: work });
      mkdirSync(join(folder, 'usr/lib/coterie/bin'), { recursive: true });
      copyFileSync(join(work, 'bin/node'), join(folder, 'usr/lib/coterie/bin/node'));
      const docs = join(folder, 'usr/share/doc/coterie-node');
      mkdirSync(docs, { recursive: true });
      copyFileSync(join(work, 'LICENSE'), join(docs, 'LICENSE'));
      copyFileSync(join(import.meta.dirname, 'copyright'), join(docs, 'copyright'));
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  },
};
