import assert from 'node:assert/strict';
import { CoterieError } from '@coterie/contract';
import { Recovery, type RingContext } from '@coterie/totem/internal';
import { PlayedRing } from './played-ring.js';

const TOKEN = 1000;

describe('a ring whose state contradicts itself', () => {
  const contradictions: [rule: string, spoil: (r: RingContext) => void, state?: 'gather'][] = [
    [
      'there is a recovery in the recovery state and in no other',
      (r) => (r.recovery = new Recovery(r.order, [r.me], 0)),
    ],
    [
      'the aru is at most the highest number received',
      ({ order }) => (order.aru = order.highSeqReceived + 1),
    ],
    ['only delivered messages have been freed', ({ order }) => order.queue.release(order.highDelivered + 1)],
    ['this node is a member of its ring', ({ membership }) => (membership.newMembers = [1])],
    ['the running ring is the one installed last', (r) => (r.oldRing = { ...r.ring })],
    ['tokens have no effect in the gather state', ({ token }) => (token.discarded = false), 'gather'],
    [
      'this node is among the nodes that it has heard of',
      ({ membership }) => (membership.proc = [1]),
      'gather',
    ],
  ];
  for (const [rule, spoil, state = 'operational'] of contradictions) {
    it(`ends with an error that names the broken rule: ${rule}`, () => {
      const ring = new PlayedRing({ token: TOKEN }).install();
      if (state === 'gather') ring.world.schedule.runFor(TOKEN + 1);
      assert.equal(ring.node.totem.state, state);
      spoil(ring.context);
      // Any call from outside will do, even one that has no other effect.
      ring.node.receive(new Uint8Array(1));
      const { fatal } = ring.node;
      assert.ok(fatal instanceof CoterieError);
      assert.equal(fatal.code, 'COTERIE_E_RING_STATE');
      assert.ok(fatal.message.includes(rule), fatal.message);
      ring.heard();
      ring.world.schedule.runFor(10 * TOKEN);
      const { sent, token, others } = ring.heard();
      assert.deepEqual([sent, token, others], [[], undefined, []], 'it sends nothing any more');
    });
  }
});
