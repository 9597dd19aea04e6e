import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { oneIn, rotate } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import { ReplicaSet, range, type Start } from './replicas/replica-set.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

/** How long a fault lasts once it has taken effect. Members that must not write get twelve chances to. */
const FAULT_MS = 3000;

/** These scenarios compute all the time, unlike the others. More at once would starve each other's tokens. */
const AT_A_TIME = 2;

/** A single member has no peer that could keep its tables, so there they are durable. */
function scenario(
  title: string,
  size: number,
  machines: number,
  run: (members: ReplicaSet, site: Site) => Promise<void>,
  durable = size === 1,
  ledger = false,
): Scenario {
  return {
    title: `${size} ${size === 1 ? 'member' : 'members'}: ${title}`,
    nodes: machines,
    corosync: 'cannot',
    async run(site) {
      const members = new ReplicaSet(site, size, durable, ledger);
      await run(members, site);
      await members.mustHaveHeld();
    },
  };
}

/** The last members: a majority, but not both of two. */
const most = (size: number): number[] => range(size === 2 ? 2 : Math.ceil(size / 2), size);

function newAddresses(size: number): Scenario {
  const moved = most(size);
  return scenario('most restart with new addresses', size, size + moved.length, async (members) => {
    await members.boot();
    await members.stop(moved);
    moved.forEach((id, i) => members.start(id, { host: size + 1 + i }));
  });
}

function whilePaused(size: number, folder: boolean): Scenario {
  const moved = most(size);
  const title = `most restart with new addresses while the rest is paused, ${folder ? 'with' : 'without'} folders`;
  return scenario(title, size, size + moved.length, async (members) => {
    await members.boot(() => ({ folder }));
    const paused = members.ids.filter((id) => !moved.includes(id)).map((id) => members.replica(id));
    for (const replica of paused) replica.signal('SIGSTOP');
    await members.stop(moved);
    moved.forEach((id, i) => members.start(id, { host: size + 1 + i, folder }));
    await members.joined(moved);
    await delay(FAULT_MS);
    for (const replica of paused) replica.signal('SIGCONT');
  });
}

function rollingRestart(size: number): Scenario {
  const megabytes = size === 3 ? 150 : 30;
  return scenario(
    `each restarts as soon as the last has joined, with ${megabytes} MB`,
    size,
    size,
    async (members) => {
      await members.boot();
      await members.fill(megabytes);
      for (const id of members.ids) {
        await members.stop([id]);
        members.start(id);
        await members.joined([id]);
      }
    },
  );
}

function growth(size: number): Scenario {
  const longer = size + 2;
  const run = async (members: ReplicaSet, site: Site): Promise<void> => {
    const roll = async (id: number): Promise<void> => {
      await members.stop([id]);
      members.start(id, { size: longer });
      await members.joined([id]);
    };
    await members.boot();
    for (const id of range(size + 1, longer)) members.start(id, { size: longer });
    await members.joined(members.ids);
    // Those with the old list keep a majority of it, and the others are a majority of the new list, except from two members.
    const old = range(1, Math.floor(size / 2) + 1);
    for (const id of range(old.length + 1, size)) await roll(id);
    await members.works(range(1, size));
    const sides = [old, range(old.length + 1, longer)];
    await site.hosts.partition(...sides);
    for (const side of sides) await members.cutOff(side);
    await delay(FAULT_MS);
    await site.hosts.heal();
    for (const id of old) {
      await members.works();
      await roll(id);
    }
  };
  return scenario(
    `the list grows to ${longer} by a rollout, with a partition between the lists`,
    size,
    longer,
    run,
    false,
  );
}

function surge(size: number): Scenario {
  const doubled = most(size);
  return scenario(
    'new processes start before the old ones stop',
    size,
    size + doubled.length,
    async (members) => {
      await members.boot();
      const old = doubled.map((id) => members.replica(id));
      doubled.forEach((id, i) => members.start(id, { host: size + 1 + i }));
      await members.joinedOrWaiting(doubled);
      await delay(FAULT_MS);
      await Promise.all(old.map((replica) => replica.stop()));
    },
  );
}

function fullRestarts(size: number): Scenario {
  const run = async (members: ReplicaSet): Promise<void> => {
    // One wrong clock of one or two is no minority, so only a folder can remember the numbers.
    const lives =
      size > 2 ? [{ ahead: 3 }, {}, { folder: true }] : [{}, { folder: true, ahead: 3 }, { folder: true }];
    for (const [life, { ahead = 0, folder = false }] of (
      lives as { ahead?: number; folder?: boolean }[]
    ).entries()) {
      if (life > 0) await members.wipe();
      await members.boot((id) => ({ folder, ahead: id === 1 ? ahead : 0 }));
    }
  };
  return scenario(
    'all restart after a clock was 3 h ahead, and after folders were added',
    size,
    size,
    run,
    false,
  );
}

function upgrade(): Scenario {
  const run = async (members: ReplicaSet): Promise<void> => {
    const project = await releasedProject();
    // A holder loses its lock if its node is paused for the consensus timeout, and no step waits for a timeout.
    const token = 5000;
    const replace = async (id: number, how: Start = {}): Promise<void> => {
      await members.stop([id]);
      members.start(id, { ...how, token });
      await members.works();
    };
    const hold = (id: number): Promise<unknown> => members.ask(id, { kind: 'hold' });
    await members.boot(() => ({ project, token }));
    await members.fill(5);
    assert.equal(await hold(3), true);
    // The release reads what today's code has stored.
    await replace(1);
    await replace(1, { project });
    for (const id of [1, 2]) {
      await replace(id);
      assert.equal(await hold(id), false, 'the old member still has its lock');
    }
    assert.equal(members.replica(3).lostLock, false);
    await replace(3);
    assert.equal(await hold(1), true, 'the lock has ended with its holder');
  };
  return scenario(
    'the previous release is upgraded node by node with its tables and locks',
    3,
    3,
    run,
    true,
    true,
  );
}

// A single member has no peer to pause, and its second process cannot know of the first.
describeScenarios(
  'Deployments of members keep acknowledged writes, linearizability and growing fencing tokens',
  [
    ...oneIn(
      8,
      [rollingRestart, growth, newAddresses, fullRestarts].flatMap((shape) => [3, 5, 2, 1].map(shape)),
    ),
    ...rotate(
      0,
      [false, true].flatMap((folder) => [3, 5, 2].map((size) => whilePaused(size, folder))),
    ),
    ...rotate(0, [upgrade(), ...[3, 5, 2].map(surge)]),
  ],
  AT_A_TIME,
);
