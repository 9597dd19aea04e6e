import assert from 'node:assert/strict';
import { agreeOnWire } from '../../dist/sync/wire.js';

describe('The wire version of an engine', () => {
  /** Each offer is that of the next node, as `MIN-MAX`, with a star if it is active. */
  function agreed(...offers: string[]): string {
    const parsed = offers.map((offer) => {
      const [min, max] = offer.split('-').map((part) => parseInt(part)) as [number, number];
      return { min, max, active: offer.endsWith('*') };
    });
    const { version, speakers } = agreeOnWire(new Map(parsed.map((offer, at) => [at + 1, offer])));
    return `${version} on ${speakers.join()}`;
  }

  it('is the latest that all nodes have in common, including both ends of their ranges', () => {
    assert.equal(agreed('1-9', '9-10', '1-10'), '9 on 1,2,3');
    assert.equal(agreed('1-10', '1-10'), '10 on 1,2');
  });

  it('is that of most active engines, although more others lack it', () => {
    assert.equal(agreed('2-2', '2-2', '1-1*'), '1 on 3');
    assert.equal(agreed('1-1', '1-1', '1-1*', '2-2*', '2-2*'), '2 on 4,5');
  });

  it('is otherwise that of most engines', () => {
    assert.equal(agreed('2-2*', '1-1*', '1-1'), '1 on 2,3');
    assert.equal(agreed('1-1', '2-2', '2-2'), '2 on 2,3');
  });

  it('is otherwise that of the lowest node, and otherwise the latest', () => {
    assert.deepEqual([agreed('1-1', '2-2'), agreed('2-2', '1-1')], ['1 on 1', '2 on 1']);
    assert.deepEqual(
      [agreed('1-10', '9-9', '10-10'), agreed('1-11', '9-9', '10-10')],
      ['10 on 1,3', '10 on 1,3'],
    );
  });

  it('needs an offer', () => assert.throws(() => agreed(), RangeError));
});
