import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeWith, program, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, NODES, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';

const ROW_BYTES = 1024;
const BATCH_ROWS = 400;
/** The load beside a join: 1.6 MiB a second. */
const WRITE_INTERVAL_MS = 250;

/** One sign beyond Latin-1 doubles the size of a string in the heap. Random text cannot be compressed. */
const SOURCE = `
import { randomBytes } from 'node:crypto';
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { rows: table() },
  commands: {
    write({ rows }, from) {
      for (let key = from; key < from + ${BATCH_ROWS}; key++)
        rows.set(key, '€' + randomBytes(${ROW_BYTES}).toString('base64').slice(0, ${ROW_BYTES - 3}));
    },
  },
  queries: { size: ({ rows }) => rows.size },
});`;

describeWith([program('setpriv'), memoryCgroups], 'a container of 512 MiB', function () {
  this.timeout(15 * PATIENCE_MS);

  for (const host of rotate(1, HOSTS))
    it(`holds 64 MiB of rows on ${host}s, through a backup, a restart and joins, also if its parent has the limit`, async () => {
      await using first = new MemoryCgroup(512);
      await using second = new MemoryCgroup(512);
      await using third = new MemoryCgroup(512, true);
      const cgroups = [first, second, third];
      // Three nodes that load their rows at once need most of a minute beside other tests.
      const options = { prefix: (node: number) => cgroups[node - 1]!.prefix, patience: 3 * PATIENCE_MS };
      await Deployment.of(host, SOURCE, options, async (deployment) => {
        const client = deployment.client(1);
        let rows = 0;
        const fill = async (): Promise<void> => {
          for (; ; rows += BATCH_ROWS) await client.call('write', rows);
        };
        const rewrite = async (): Promise<void> => {
          for (let from = 0; from < rows; from += BATCH_ROWS) await client.call('write', from);
        };
        const restart = async (...nodes: number[]): Promise<void> => {
          for (const node of nodes) deployment.start(node, options);
          for (const node of nodes) await deployment.ready(node);
          for (const node of nodes) assert.equal(await deployment.client(node).call('size'), rows);
        };
        await assert.rejects(fill(), { code: 'COTERIE_E_CALL_MEMORY' });
        assert.ok(rows * ROW_BYTES >= 64 * 1024 * 1024, `${rows} rows`);
        await deployment.kill(...NODES);
        await restart(...NODES);

        await deployment.stop(2);
        const backup = deployment.coterie(1, 'backup', join(deployment.folder, 'full.backup'));
        await rewrite();
        assert.match(await backup, /^Wrote a backup/);
        let isJoining = true;
        const trickle = async (): Promise<void> => {
          for (; isJoining; await sleep(WRITE_INTERVAL_MS)) await client.call('write', 0);
        };
        await Promise.all([restart(2).finally(() => (isJoining = false)), trickle()]);

        assert.deepEqual(deployment.running, NODES);
        await deployment.kill(3);
        rmSync(deployment.stateDir(3), { recursive: true });
        await restart(3);
        await deployment.status(3, /The engine app is full/);
        assert.deepEqual(deployment.running, NODES);
        assert.deepEqual(
          cgroups.map(({ kills }) => kills),
          [0, 0, 0],
        );
      });
    });

  it('that is only the parent of a node limits the rows', async () => {
    await using cgroup = new MemoryCgroup(256, true);
    const prefix = (node: number): string[] => (node === 3 ? cgroup.prefix : []);
    await Deployment.of('member', SOURCE, { prefix }, async (deployment) => {
      const client = deployment.client(1);
      const fill = async (): Promise<void> => {
        for (let rows = 0; ; rows += BATCH_ROWS) await client.call('write', rows);
      };
      await assert.rejects(fill(), /for which node 3 has memory/);
      assert.deepEqual([deployment.running, cgroup.kills], [NODES, 0]);
    });
  });
});
