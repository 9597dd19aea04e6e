import assert from 'node:assert/strict';
import { decodeJoin, encodeJoin, type Join } from '@coterie/totem/internal';

const plain: Join = { nodeId: 2, systemFrom: 2, proc: [1, 2, 4, 5], failed: [4, 5], ringSequence: 9 };

function encoded(join: Join): { view: DataView; length: number } {
  const view = new DataView(new ArrayBuffer(200));
  return { view, length: encodeJoin(join, view, 0) };
}

describe('the unlisted nodes of a join', () => {
  const end = encoded(plain).length;

  it("follow corosync's join, and take no byte if there are none", () => {
    const join = { ...plain, unlisted: [5] };
    const { view, length } = encoded(join);
    assert.deepEqual(decodeJoin(view, 0, length), { join });
    assert.deepEqual(decodeJoin(view, 0, end), { join: plain });
    assert.equal(encoded({ ...plain, unlisted: [] }).length, end);
  });

  it('are ignored if they are cut short, too many, or not among the failed ones', () => {
    const { view, length } = encoded({ ...plain, unlisted: [4, 5] });
    for (let cut = end; cut < length; cut++) assert.deepEqual(decodeJoin(view, 0, cut), { join: plain });
    view.setUint32(end + 4, 0xffffffff, true);
    assert.deepEqual(decodeJoin(view, 0, length), { join: plain });
    const other = encoded({ ...plain, unlisted: [1, 0] });
    assert.deepEqual(decodeJoin(other.view, 0, other.length), { join: plain });
  });
});
