import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { newKey, writeKey } from '@coterie/test-support/cluster/keys';
import { stockFiles } from './stock-files.js';

const PATIENCE = 90_000;
const needs = [root, ...['corosync', 'gcc', 'ip', 'iptables', 'nsenter', 'setpriv'].map(program)];

describeWith(needs, 'a file as a tool writes it starts corosync and coteried in one ring', function () {
  this.timeout(150_000);
  const wiring = { links: 2 };
  /** The folders in which such files expect the key, and in which daemons write by default. */
  const own = { etc: '/etc/corosync', logs: '/var/log/corosync', lib: '/var/lib/corosync' };

  for (const [tool, file] of Object.entries(stockFiles)) {
    it(`that of ${tool}`, async () => {
      const hosts = await Hosts.create([1, 2], wiring);
      const nodes = ['corosync', 'coteried'] as const;
      const cluster = Cluster.create({ transport: 'knet', nodes, library: 'libcpg', own }, hosts);
      try {
        const key = newKey();
        const text = file(
          nodes.map((_, i) => ({
            name: `node${i + 1}`,
            addresses: hosts.links.map((link) => hosts.address(i + 1, link)),
          })),
        );
        for (const { id } of cluster.nodes) {
          const folder = join(cluster.folder, `${id}`);
          writeKey(join(folder, 'etc'), key);
          writeFileSync(join(folder, 'corosync.conf'), text);
        }
        await cluster.start(1, 2);
        await cluster.agree([1, 2], PATIENCE);
        await cluster.exchange(100_000, 5);
        cluster.mustBeRight();
      } finally {
        await cluster.dispose(false);
      }
    });
  }
});
