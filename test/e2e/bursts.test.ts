import assert from 'node:assert/strict';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { ObjectClient } from '@coterie/engine-confdb/objects';
import { CpgClient } from '@coterie/engine-cpg/client';
import { CsError, value } from '@coterie/sdk';
import { retry, type ServiceError } from '@coterie/sdk/client';
import { describeWith, root } from '@coterie/test-support';
import { coterie } from '@coterie/test-support/cluster/cli';
import { withRing } from '@coterie/test-support/cluster/with-ring';

/** Returns how many of these concurrent joins have succeeded. All others must be refused for a limit. */
async function admitted(count: number, join: (n: number) => Promise<unknown>): Promise<number> {
  const results = await Promise.allSettled(Array.from({ length: count }, (_, n) => join(n)));
  const errors = results.flatMap((result) =>
    result.status === 'rejected' ? (result.reason as ServiceError) : [],
  );
  for (const error of errors) assert.equal(error.csError, CsError.NO_RESOURCES, error);
  return count - errors.length;
}

describeWith([root], 'A burst', function () {
  this.timeout(120_000);

  it('of joins is admitted up to the limits of a group and of a node, and refused with a reason beyond', () =>
    withRing({ nodes: 1 }, async (cluster) => {
      const node = cluster.node(1);
      await using cpg = await CpgClient.connect({ runDir: node.runDir });
      assert.equal(await admitted(200, (n) => cpg.join('one', { pid: n + 1 })), 128);
      assert.equal(await admitted(700, (n) => cpg.join(`below-${n}`)), 700);
      assert.ok((await admitted(1000, (n) => cpg.join(`beyond-${n}`))) < 1024 - 828);
      assert.match((await coterie(node, 'status')).output, /limit of 1024 connections/);
    }));

  it('of deletions from the cluster map fits into the send queue', () =>
    withRing({ nodes: 1 }, async (cluster) => {
      const { runDir } = cluster.node(1);
      const write = async (_: unknown, writer: number): Promise<void> => {
        await using confdb = await ConfdbClient.connect({ runDir });
        for (let n = 0; n < 300; n++)
          await retry(() => confdb.set(`cluster.${'long'.repeat(58)}-${writer}-${n}`, value.u8(1)));
      };
      await Promise.all(Array.from({ length: 50 }, write));
      await using objects = await ObjectClient.connect({ runDir });
      await (await objects.root.find('cluster').next()).value!.destroy();
      assert.equal((await objects.root.find('cluster').next()).done, true);
    }));
});
