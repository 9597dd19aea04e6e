import assert from 'node:assert/strict';
import { decodeJoin, encodeJoin, type Join } from '@coterie/totem/internal';

const plain: Join = { nodeId: 2, systemFrom: 2, proc: [1, 2, 4, 5], failed: [5], ringSequence: 9 };

describe('the mark of a join whose sender grants leases', () => {
  it('follows all lists, so that earlier releases read the same join', () => {
    const view = new DataView(new ArrayBuffer(200));
    for (const earlier of [plain, { ...plain, unlisted: [5] }, { ...plain, unlisted: [5], unheard: [1] }]) {
      const end = encodeJoin(earlier, view, 0);
      const length = encodeJoin({ ...earlier, grantsLeases: true }, view, 0);
      assert.deepEqual(decodeJoin(view, 0, length), { join: { ...earlier, grantsLeases: true } });
      for (let cut = end; cut < length; cut++) assert.deepEqual(decodeJoin(view, 0, cut), { join: earlier });
    }
  });
});

describe('the unheard nodes of a join', () => {
  const view = new DataView(new ArrayBuffer(200));

  it('follow the earlier lists, even if there are none', () => {
    for (const earlier of [plain, { ...plain, unlisted: [5] }])
      for (const unheard of [[], [1, 4]]) {
        const end = encodeJoin(earlier, view, 0);
        const length = encodeJoin({ ...earlier, unheard }, view, 0);
        assert.deepEqual(decodeJoin(view, 0, length), { join: { ...earlier, unheard } });
        for (let cut = end; cut < length; cut++)
          assert.deepEqual(decodeJoin(view, 0, cut), { join: earlier });
      }
  });

  it('are ignored if they are unknown, the sender, or too many', () => {
    const end = encodeJoin(plain, view, 0);
    const length = encodeJoin({ ...plain, unheard: [0, 2, 3, 4] }, view, 0);
    assert.deepEqual(decodeJoin(view, 0, length).join?.unheard, [4]);
    view.setUint32(end + 4, 0xffffffff, true);
    assert.deepEqual(decodeJoin(view, 0, length), { join: plain });
  });
});
