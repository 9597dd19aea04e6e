import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { progress } from '../progress.mjs';
import * as condaForge from './conda-forge.mjs';
import * as nodejsOrg from './nodejs-org.mjs';

const { COTERIE_NODE_SOURCE = 'nodejs.org' } = process.env;
const source = { 'nodejs.org': nodejsOrg, 'conda-forge': condaForge }[COTERIE_NODE_SOURCE];
if (source === undefined)
  throw new Error(`COTERIE_NODE_SOURCE is nodejs.org or conda-forge, not ${COTERIE_NODE_SOURCE}`);

const COPYRIGHT = `Copyright Node.js contributors, under the MIT license. This folder has its text,
and the copyright notices and licenses of the libraries that Node.js links.

The binaries of this package come from:`;

/** @type {import('../build.mjs').Package} */
export default {
  name: 'coterie-node',
  version: source.version,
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
      progress(`fetching Node.js ${source.version} from ${COTERIE_NODE_SOURCE}`);
      const licenses = join(folder, 'usr/share/doc/coterie-node');
      const urls = source.download({ architecture, work, home: join(folder, 'usr/lib/coterie'), licenses });
      writeFileSync(join(licenses, 'copyright'), `${COPYRIGHT}\n${urls.join('\n')}\n`);
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  },
};
