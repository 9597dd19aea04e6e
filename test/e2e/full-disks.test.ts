import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, root, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, NODES, PATIENCE_MS, TOKEN } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  commands: { set: ({ rows }, key, text) => void rows.set(key, text) },
  queries: { get: ({ rows }, key) => rows.get(key)?.slice(0, 3) },
});`;
/** Gives the state folder of a node a file system of its own, in a mount namespace that ends with the node. */
const ON_SMALL_DISK = 'mount -t tmpfs -o size=16m,mode=700 tmpfs "$0" && exec "$@"';

for (const host of rotate(0, HOSTS))
  describeWith([root], `${host}s with full disks on a majority`, () =>
    it('answer reads of other rows, refuse writes with NO_SPACE, and continue when the disks have room', () =>
      Deployment.of(host, SOURCE, async (deployment) => {
        const prefix = (node: number): string[] => [
          'unshare',
          '-m',
          'sh',
          '-c',
          ON_SMALL_DISK,
          deployment.stateDir(node),
        ];
        await deployment.kill(...NODES);
        for (const node of NODES) {
          rmSync(deployment.stateDir(node), { recursive: true });
          deployment.start(node, { prefix });
        }
        for (const node of NODES) await deployment.ready(node);
        const writer = deployment.client(3);
        const patient = deployment.client(3, 3 * PATIENCE_MS);
        await Promise.all([writer.call('set', 'kept', 'old'), patient.call('set', 'changed', 'old')]);

        const ballast = [1, 2].map((node) =>
          join(`/proc/${deployment.process(node).pid}/root`, deployment.stateDir(node), 'ballast'),
        );
        for (const path of ballast)
          assert.throws(() => writeFileSync(path, Buffer.alloc(17 * 2 ** 20)), /ENOSPC/);
        const inDoubt = patient.call('set', 'changed', 'new'.repeat(100_000));
        for (const node of NODES)
          await deployment.status(node, /cannot (store its durable state|write to their disks)/);

        await assert.rejects(writer.call('set', 'kept', 'refused'), /NO_SPACE/);
        for (const node of NODES) {
          const reader = deployment.client(node);
          assert.equal(await reader.call('get', 'kept'), 'old');
          const request = { method: 'POST', body: '["kept"]', headers: { authorization: `Bearer ${TOKEN}` } };
          assert.equal(await (await fetch(`${deployment.url(node)}/${NAME}/get`, request)).text(), '"old"');
        }
        const unsafe = writer.withOptions({ timeout: 5000 }).call('get', 'changed');
        await assert.rejects(unsafe, /too many members cannot write to their disks/);

        for (const path of ballast) rmSync(path);
        await inDoubt;
        assert.deepEqual(
          [await writer.call('get', 'changed'), await writer.call('get', 'kept')],
          ['new', 'old'],
        );
      })).timeout(6 * PATIENCE_MS),
  );
