import assert from 'node:assert/strict';
import { decodeJoin, encodeCrashLeave, encodeJoin, type Join } from '@coterie/totem/internal';

describe('the LEAVE for a dead daemon', () => {
  const leave: Join = { nodeId: 0, systemFrom: 7, proc: [], failed: [7], ringSequence: 9 };
  const bytes = encodeCrashLeave(7, 9);
  const view = new DataView(bytes.buffer);

  it("is corosync's LEAVE with a mark behind it", () => {
    assert.equal(Buffer.from(bytes.subarray(-4)).toString(), 'dead');
    assert.deepEqual(decodeJoin(view, 0, bytes.length), { join: { ...leave, crashed: true } });
    for (let cut = 1; cut <= 4; cut++)
      assert.deepEqual(decodeJoin(view, 0, bytes.length - cut), { join: leave });
  });

  it('has a mark that means nothing behind a join', () => {
    const join: Join = { ...leave, nodeId: 7, proc: [7], failed: [] };
    const marked = new DataView(bytes.slice().buffer);
    assert.equal(encodeJoin(join, marked, 0), bytes.length - 4);
    assert.deepEqual(decodeJoin(marked, 0, bytes.length), { join });
  });
});
