import assert from 'node:assert/strict';
import { decodeHoldCancel, HoldCancel } from '../../dist/wire/hold-cancel.js';
import { Notice, noticeOf } from '../../dist/wire/notice.js';
import { decodePing, encodePing } from '../../dist/wire/ping.js';

describe('A ping', () => {
  const accusations = [1, 0xffffffff].map((node) => ({ node, flags: 3, missedPercent: 75, outages: 300 }));
  const ping = {
    isExempt: true,
    lacksVote: false,
    incarnation: 9,
    round: 77,
    ringSequence: 2 ** 40,
    accusations,
  };
  const view = new DataView(new ArrayBuffer(100));
  const length = encodePing(Notice.ping, 2, ping, view, 3);

  it('is decoded as it was encoded', () => {
    assert.deepEqual([noticeOf(view, 3, length), decodePing(view, 3, length)], [Notice.ping, ping]);
  });

  it('is a hold cancel for no ring to other software', () => {
    const cancel = new HoldCancel();
    assert.equal(decodeHoldCancel(view, 3, length, cancel), undefined);
    assert.deepEqual({ ...cancel }, { nodeId: 2, representative: 2, ringSequence: 0 });
  });

  it('is refused if it is truncated', () => {
    for (let cut = 0; cut < length - 1; cut++)
      assert.equal(decodePing(new DataView(view.buffer, 0, 3 + cut), 3, cut), undefined);
  });

  it('of a node that lacks its vote has the flag that exempts it for 0.1.7', () => {
    const lacking = { ...ping, isExempt: false, lacksVote: true };
    const other = new DataView(new ArrayBuffer(100));
    const size = encodePing(Notice.ping, 2, lacking, other, 0);
    assert.deepEqual([decodePing(other, 0, size), other.getUint8(size - 1) & 1], [lacking, 1]);
  });

  it('is not exempt without its last byte, as 0.1.6 sends it', () => {
    assert.deepEqual(decodePing(view, 3, length - 1), { ...ping, isExempt: false });
  });
});
