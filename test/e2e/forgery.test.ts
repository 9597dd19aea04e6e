import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { CpgClient } from '@coterie/engine-cpg/client';
import { describeWith, program, untilNone } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Loopback } from '@coterie/test-support/cluster/loopback';
import { boot, powerFailure, traffic } from '@coterie/test-support/cluster/scenarios';

const FORGERIES = 100_000;
/** Forgeries per second from each node to each other node. */
const RATE = 1500;
const PATIENCE = 30_000;

describeWith([program('setpriv')], 'a ring whose network forges packets', function (this: Mocha.Suite) {
  this.timeout(300_000);

  it(`survives ${FORGERIES} of them, and forms a ring afterwards and after a restart`, async () => {
    const network = await Loopback.create([1, 2, 3]);
    const cluster = Cluster.create(
      { transport: 'udpu', token: 1000, nodes: Array(3).fill('coteried') },
      network,
    );
    let failed = true;
    try {
      await boot([1, 2, 3], 0).run(cluster);
      cluster.load(400, 10_000);
      await untilNone(
        async () => {
          await network.setFaults(() => ({ forgeries: RATE }));
          await delay(500);
          mustLive(cluster);
          return network.forged >= FORGERIES ? undefined : `only ${network.forged} were sent`;
        },
        'so many forgeries',
        100_000,
      );
      await network.heal();
      // Forged messages may have added processes to the existing groups that do not exist. So the test looks only at the ring and
      // at a new group.
      await oneRing(cluster);
      await groupWorks(cluster);
      // The forgeries must not have damaged the state folders, from which the nodes start again.
      for (const { client } of cluster.nodes) client.kill();
      await powerFailure.run(cluster);
      await traffic.run(cluster);
      failed = false;
    } finally {
      const folder = await cluster.dispose(failed);
      if (folder !== undefined) console.error(`See ${folder}`);
    }
  });
});

function mustLive(cluster: Cluster): void {
  const crashes = cluster.nodes.flatMap(({ crash }) => crash ?? []);
  assert.deepEqual(crashes, []);
}

async function oneRing(cluster: Cluster): Promise<void> {
  for (const node of cluster.nodes) {
    node.client.kill();
    node.startClient();
  }
  await untilNone(
    () => {
      mustLive(cluster);
      const rings = cluster.nodes.map(
        ({ client: { quorum } }) => `${quorum?.ring} of ${quorum?.members.join()}`,
      );
      return rings.every((ring) => ring === rings[0] && ring.endsWith(' of 1,2,3'))
        ? undefined
        : rings.join('; ');
    },
    'a ring of all',
    PATIENCE,
  );
}

/** Checks that the members of a new group on all nodes receive the same messages in the same order. */
async function groupWorks(cluster: Cluster): Promise<void> {
  const clients = await Promise.all(cluster.nodes.map(({ runDir }) => CpgClient.connect({ runDir })));
  try {
    const heard: string[][] = clients.map(() => []);
    const members: number[] = [];
    const groups = await Promise.all(
      clients.map((client, i) =>
        client.join('afterwards', {
          onDeliver: (data) => void heard[i]!.push(Buffer.from(data).toString()),
          onConfiguration: (event) => (members[i] = event.members.length),
        }),
      ),
    );
    await untilNone(
      () => (members.join() === '3,3,3' ? undefined : `groups have ${members.join()}`),
      'members',
      PATIENCE,
    );
    for (let n = 0; n < 10; n++)
      await Promise.all(groups.map(async (group, i) => group.send(Buffer.from(`${i}.${n}`))));
    await untilNone(
      () => (heard.every(({ length }) => length === 30) ? undefined : 'some lack'),
      'messages',
      PATIENCE,
    );
    assert.deepEqual(heard[1], heard[0]);
    assert.deepEqual(heard[2], heard[0]);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}
