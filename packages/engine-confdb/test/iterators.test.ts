import assert from 'node:assert/strict';
import { CsError, value, type Codec } from '@coterie/sdk';
import { type FakeClient, type Frame } from '@coterie/test-support';
import { Prng } from '@coterie/testkit/simulation';
import * as lib from '../dist/client-wire.js';
import { MapRequest } from '../dist/client-wire.js';
import { FakeNode } from './ports.js';

const OPERATIONS = 100_000;
const KEYS = 40;
const MOST_ITERATORS = 8;

/** A model of an iterator. It has the keys from its beginning, and yields those that still exist. */
interface Expected {
  readonly handle: number;
  readonly keys: readonly string[];
  position: number;
}

describe('iterators of confdb', () => {
  it('yield each key that still exists, while four clients set and delete keys (I1)', () => {
    const node = new FakeNode();
    const { database } = node;
    const clients = [1, 2, 3, 4].map(() => ({ client: node.connect(0), iterators: [] as Expected[] }));
    const random = new Prng(7);
    const ask = <T>(client: FakeClient, id: number, codec: Codec<T>, request: T): Frame => {
      node.request(client, id, codec, request);
      return client.answer();
    };
    for (let i = 0; i < OPERATIONS; i++) {
      const { client, iterators } = clients[random.below(4)]!;
      const key = `app.${random.below(KEYS)}`;
      const chosen = iterators[random.below(Math.max(1, iterators.length))];
      switch (random.below(6)) {
        case 0:
          database.set(key, value.u8(random.below(256)));
          break;
        case 1:
          ask(client, MapRequest.delete, lib.Key, { key });
          break;
        case 2: {
          if (iterators.length === MOST_ITERATORS) break;
          const keys = database.keys('app.');
          const { view } = ask(client, MapRequest.iterate, lib.Key, { key: 'app.' });
          iterators.push({ handle: Number(view.getBigUint64(24, true)), keys, position: 0 });
          break;
        }
        default:
          if (chosen === undefined) break;
          if (step(chosen)) break;
          ask(client, MapRequest.endIteration, lib.Handle, { handle: chosen.handle });
          iterators.splice(iterators.indexOf(chosen), 1);
      }

      /** Takes one step. Returns false at the end. */
      function step(iterator: Expected): boolean {
        const { handle, keys } = iterator;
        while (iterator.position < keys.length && !database.get(keys[iterator.position]!))
          iterator.position++;
        const expected = keys[iterator.position++];
        const { error, view } = ask(client, MapRequest.next, lib.Handle, { handle });
        assert.equal(error, expected === undefined ? CsError.NO_SECTIONS : CsError.OK);
        if (expected === undefined) return false;
        const found = Buffer.from(view.buffer, 32, view.getUint16(24, true)).toString();
        assert.equal(found, expected);
        return true;
      }
    }
  });
});
