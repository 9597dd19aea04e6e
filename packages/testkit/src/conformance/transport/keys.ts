import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { inspect } from 'node:util';
import type { TransportCapabilities } from '@coterie/sdk/manifest';
import type { TransportNode } from './node.js';
import { newKey, type Rig, type Rule } from './rig.js';
import { exchange, isRefused, reaches, SILENCE } from './traffic.js';

const encrypts = ({ encryption }: TransportCapabilities): boolean | undefined => encryption;

/** The rules for the capabilities that involve a key. */
export const keyRules: readonly Rule[] = [
  {
    title: 'exchanges no packet with a node that has another key',
    nodes: 3,
    applies: encrypts,
    check: refusesOtherKey,
  },
  {
    title: 'exchanges no packet with a member of another cluster',
    nodes: 3,
    strict: true,
    applies: encrypts,
    check: refusesOtherCluster,
  },
  { title: 'works without a key, or refuses to open', nodes: 2, applies: encrypts, check: withoutKey },
  { title: 'changes its key step by step', nodes: 3, applies: encrypts, check: changesKey },
  {
    title: 'never shows its keys, and wipes them',
    nodes: 2,
    strict: true,
    applies: encrypts,
    check: hidesKeys,
  },
  {
    title: 'accepts the secondary key, and does not send with it',
    nodes: 3,
    applies: ({ secondaryKey }) => secondaryKey,
    check: acceptsSecondary,
  },
  {
    title: 'learns the nodes that have the key and are not listed',
    nodes: 4,
    applies: ({ learnsMembers }) => learnsMembers,
    check: learns,
  },
];

async function areApart(a: TransportNode, b: TransportNode, when: string): Promise<void> {
  await Promise.all([isRefused(a, b, when), isRefused(b, a, when)]);
}

async function refusesOtherKey(rig: Rig): Promise<void> {
  // The keys differ only in the last byte, and the stranger's id is between those of the others.
  const key = Buffer.from(rig.key!);
  key[key.length - 1]! ^= 1;
  const [stranger, a, b] = [await rig.start(1, { key }), await rig.start(0), await rig.start(2)];
  // The exchange gives the stranger as much time to connect as the others needed.
  await exchange(a, b);
  await Promise.all([a, b].map((node) => areApart(node, stranger, 'although their keys differ')));
}

async function refusesOtherCluster(rig: Rig): Promise<void> {
  const stranger = await rig.start(1, { clusterName: 'other' });
  const [a, b] = [await rig.start(0, { clusterName: 'own' }), await rig.start(2, { clusterName: 'own' })];
  await exchange(a, b);
  await areApart(a, stranger, 'although their cluster names differ');
}

async function withoutKey(rig: Rig): Promise<void> {
  const a = await rig.start(0, { key: undefined }).catch((error: unknown) => {
    if (error instanceof assert.AssertionError) throw error;
  });
  if (a) await exchange(a, await rig.start(1, { key: undefined }), 'without a key');
}

async function changesKey(rig: Rig): Promise<void> {
  const [a, b, left] = [await rig.start(0), await rig.start(1), await rig.start(2)];
  await Promise.all([exchange(a, b), exchange(a, left)]);
  const key = newKey();
  const [ofA, ofB] = [a.transport.keyChange, b.transport.keyChange];
  const step = async (when: string, pending: boolean, take: () => void): Promise<void> => {
    take();
    assert.equal(ofA?.pending, pending, `keyChange.pending is not ${pending} ${when}`);
    await setTimeout(SILENCE);
    await exchange(a, b, when);
  };
  // Without keyChange, the ring falls apart until all nodes have the new key, but it comes back.
  assert.ok(ofA ?? !rig.plan.strict, 'it encrypts, but has no keyChange');
  if (ofA && ofB) {
    await step('after a reload of node 1 with a new key', true, () => a.reload({ key }));
    await step('after a reload of node 1 with the old key again', false, () => a.reload());
    await step('after a reload of both with a new key', true, () =>
      [a, b].forEach((node) => node.reload({ key })),
    );
    await step('after node 1 has called use', false, () => ofA.use());
    await step('after both have called use', false, () => ofB.use());
    await step('after node 1 has called finish', false, () => ofA.finish());
    ofB.finish();
  } else for (const node of [a, b]) node.reload({ key });
  await setTimeout(SILENCE);
  await exchange(a, b, 'after the change of the key');
  await areApart(a, left, 'although node 3 has only the old key');
}

async function hidesKeys(rig: Rig): Promise<void> {
  const [a, b] = [await rig.start(0), await rig.start(1)];
  await exchange(a, b);
  const next = newKey();
  a.reload({ key: next });
  const shown = inspect([a.logged, a.transport.links(), a.transport.statistics?.()], { depth: null });
  for (const key of [rig.key!, next]) {
    const start = key.subarray(0, 12);
    for (const text of [start.toString('hex'), start.toString('base64'), start.join()])
      assert.ok(!shown.includes(text), 'its log or its status shows the key');
  }
  await rig.stop(a);
  assert.ok(
    a.keys.every((key) => key.every((byte) => byte === 0)),
    'a key of its context is not wiped after close',
  );
}

async function acceptsSecondary(rig: Rig): Promise<void> {
  const [key, old] = [newKey(), rig.key!];
  const a = await rig.start(0, { key: old, secondaryKey: key });
  const b = await rig.start(1, { key, secondaryKey: old });
  const c = await rig.start(2, { key });
  a.reload();
  await Promise.all([exchange(a, b, 'whose key is its secondary key'), reaches(b, c)]);
  await isRefused(a, c, 'although that has its key only as the secondary key');
}

/** Checks that nodes learn of each other. Node 1 lists only itself, and each other node lists node 1 and itself. */
async function learns(rig: Rig): Promise<void> {
  const { members } = rig.plan;
  const start = (index: number, key = rig.key): Promise<TransportNode> =>
    rig.start(index, { key, learnsMembers: true, members: members.filter((_, i) => i === 0 || i === index) });
  const [listed, stranger, a, b] = [await start(0), await start(3, newKey()), await start(1), await start(2)];
  await exchange(listed, a, 'with learns_members');
  await exchange(a, b, 'with learns_members, if neither lists the other');
  await areApart(listed, stranger, 'although their keys differ');
}
