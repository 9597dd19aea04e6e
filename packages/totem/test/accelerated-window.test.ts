import assert from 'node:assert/strict';
import type { TotemSettings } from '@coterie/totem';
import { PlayedRing, type TokenFields } from './played-ring.js';

describe('the accelerated window', () => {
  function installed(settings: Partial<TotemSettings>, me?: 1 | 3): PlayedRing {
    return new PlayedRing({ maxMessages: 17, missCountConst: 5, ...settings }, me).install();
  }

  /** The numbers of messages, from the last one of the ring on. */
  const numbers = (ring: PlayedRing, from: number, to: number) =>
    Array.from({ length: to - from + 1 }, (_, i) => ring.seq + from + i);

  const windows: [acceleratedWindow: number | undefined, queued: number, behind: number][] = [
    [undefined, 10, 0],
    [0, 10, 0],
    [3, 10, 3],
    [3, 4, 3],
    [17, 4, 4],
    [17, 3, 0],
    [17, 10, 10],
    [17, 40, 17],
    [3, 40, 3],
  ];
  for (const [acceleratedWindow, queued, behind] of windows) {
    it(`of ${acceleratedWindow} lets ${behind} of ${queued} messages leave behind the token`, () => {
      const ring = installed(acceleratedWindow === undefined ? {} : { acceleratedWindow });
      const expected = numbers(ring, 1, Math.min(queued, 17));
      ring.queue(queued);
      const heard = ring.visit();
      assert.deepEqual([heard.sent, heard.behind], [expected, behind]);
      assert.equal(heard.token?.seq, expected.at(-1), 'the token counts what follows it');
    });
  }

  it('does not hold back what other members lack', () => {
    const ring = installed({ acceleratedWindow: 17 });
    const [first, ...others] = numbers(ring, 1, 6);
    ring.queue(1);
    const lacking: TokenFields = { aru: ring.seq, aruAddr: 1 };
    ring.visit(lacking);
    ring.queue(5);
    const heard = ring.visit({ ...lacking, requests: [[first!]] });
    assert.deepEqual([heard.sent, heard.behind], [[first, ...others], 5]);
  });

  it('sends its messages at once when the representative keeps the token', () => {
    const ring = installed({ acceleratedWindow: 17, seqnoUnchangedConst: 3 }, 1);
    while (ring.context.token.seqUnchanged < 3) assert.ok(ring.visit().token);
    const expected = numbers(ring, 1, 5);
    ring.queue(5);
    const heard = ring.visit();
    assert.deepEqual([heard.sent, heard.token], [expected, undefined]);
  });

  it('is closed in recovery', () => {
    const ring = installed({ acceleratedWindow: 17 });
    const { seq, ringSequence } = ring;
    ring.queue(5);
    ring.visit();
    ring.form({ representative: 1, ringSequence, aru: seq });
    const heard = ring.visit();
    assert.deepEqual([heard.recovered, heard.behind], [[1, 2, 3, 4, 5].map((i) => seq + i), 0]);
  });

  it('sends its messages also when the node then declares itself failed', () => {
    const ring = installed({ acceleratedWindow: 17, failRecvConst: 3 });
    const { seq } = ring;
    for (let visit = 0; visit < 3; visit++) assert.ok(ring.visit({ seq: seq + 1 }).token);
    ring.queue(5);
    const heard = ring.visit();
    assert.deepEqual([heard.sent, heard.token], [[2, 3, 4, 5, 6].map((i) => seq + i), undefined]);
    assert.equal(ring.node.totem.state, 'gather');
  });
});
