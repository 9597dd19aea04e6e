import assert from 'node:assert/strict';
import { readdirSync, readlinkSync } from 'node:fs';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { childrenOf, describeWith, program, root, untilNone } from '@coterie/test-support';
import { coterie } from '@coterie/test-support/cluster/cli';
import { withRing } from '@coterie/test-support/cluster/with-ring';

const SAM = 'sam {\nprocess {\nname: guest\ncommand: exec sleep 600\nuser: nobody\n}\n}\n';

/** What a process has open besides its standard streams. */
function openFiles(pid: number): string[] {
  return readdirSync(`/proc/${pid}/fd`).flatMap((descriptor) => {
    try {
      return Number(descriptor) > 2 ? readlinkSync(`/proc/${pid}/fd/${descriptor}`) : [];
    } catch {
      // It was closed meanwhile.
      return [];
    }
  });
}

describeWith([root, program('setpriv')], 'a program that the daemon starts as another user', () => {
  it('inherits no file of the durable state', () =>
    withRing({ nodes: 1, sections: SAM }, async (cluster) => {
      const node = cluster.node(1);
      await using client = await CheckpointsClient.connect({ runDir: node.runDir });
      await (await client.open('t', { durable: true })).set('k', Buffer.from('v'));
      assert.match(openFiles(node.pid).join('\n'), /\/LOCK$/m);
      assert.equal((await coterie(node, 'sam', 'stop', 'guest')).code, 0);
      const before = childrenOf(node.pid);
      assert.equal((await coterie(node, 'sam', 'start', 'guest')).code, 0);
      const started = () =>
        childrenOf(node.pid)
          .filter((pid) => !before.includes(pid))
          .flatMap((keeper) => childrenOf(keeper));
      await untilNone(
        () => {
          const [guest] = started();
          if (guest === undefined || !readlinkSync(`/proc/${guest}/exe`).endsWith('/sleep'))
            return 'it does not run';
          return openFiles(guest).join() || undefined;
        },
        'a program without files',
        10_000,
      );
    })).timeout(60_000);
});
