import assert from 'node:assert/strict';
import { describeWith, program } from '@coterie/test-support';
import { messages } from '@coterie/test-support/cluster/scenarios';
import { withRing } from '@coterie/test-support/cluster/with-ring';

/** With this variable, node-gyp-build takes no files for glibc. */
const elsewhere = () => ['env', 'LIBC=musl'];

describeWith([program('setpriv')], 'a ring on machines without native parts', () => {
  it('carries messages, and the log names each part with its remedy', async () => {
    await withRing({ nodes: 2, transport: 'knet', encrypted: true, prefix: elsewhere }, async (cluster) => {
      await messages([[300, 10]]).run(cluster);
      const told = cluster.node(1).log().split('\n');
      for (const [name, loss] of [
        ['udp-sockets', 'packets are sent unbatched'],
        ['transport-knet', 'node:crypto encrypts packets'],
        ['ipc-qb', "programs linked with corosync's libraries cannot connect"],
      ] as const) {
        const lines = told.filter((line) => line.includes(`@coterie/${name} has no native part`));
        assert.equal(lines.length, 1, told.join('\n'));
        assert.match(lines[0]!, new RegExp(`^.*warning .*COTERIE_W_NATIVE_PART: ${loss}.*with musl`));
        assert.match(lines[0]!, new RegExp(`npm --prefix \\S+/${name}/ run build:native$`));
      }
    });
  }).timeout(90_000);
});
