import assert from 'node:assert/strict';
import { CsError } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { started } from './defined-engines.js';

const notes = defineEngine({
  name: 'notes',
  durable: true,
  tables: { rows: table<string>() },
  commands: { set: ({ rows }, key: string, text: string) => void rows.set(key, text) },
  queries: { get: ({ rows }, key: string) => rows.get(key), all: ({ rows }) => [...rows.values()] },
});
const TIMEOUT = {
  code: 'COTERIE_E_CALL_TIMEOUT',
  message: /within 2 s: too many members cannot write to their disks$/,
};

describe('An engine with full disks on a majority', function () {
  this.timeout(300_000);
  let c: SimulatedCluster;
  const on = (node: number) => c.use(notes, node, { timeout: 2000 });
  const setFull = (full: boolean): void => [1, 2].forEach((id) => (c.disk(id).full = full));

  beforeEach(async () => {
    c = await started([notes]);
    await Promise.all([on(1).set('kept', 'old'), on(1).set('changed', 'old')]);
  });

  async function failWrite(text = 'new'): Promise<void> {
    const writer = on(3);
    await writer.set('kept', 'old');
    setFull(true);
    await assert.rejects(writer.set('changed', text), { ...TIMEOUT, mayHaveTakenEffect: true });
  }

  for (const linearizable of [false, true])
    it(`answers a ${linearizable ? 'linearizable' : 'plain'} query unless it reads a key of a failed write`, async () => {
      await failWrite();
      for (const node of c.ids) {
        const client = on(node).withOptions({ linearizable });
        const refused = [client.get('changed'), client.all()].map((query) => assert.rejects(query, TIMEOUT));
        const began = c.now;
        assert.deepEqual([await client.get('kept'), await client.get('absent')], ['old', undefined]);
        assert.ok(c.now - began < 500, `${c.now - began} ms`);
        await Promise.all(refused);
      }
      const waiting = c.use(notes, 2).withOptions({ linearizable }).get('changed');
      await c.run(1000);
      setFull(false);
      assert.equal(await waiting, 'new');
    });

  it('answers a crowd of linearizable queries, and none of them with the old row of a failed write', async () => {
    await failWrite();
    const client = on(1).withOptions({ linearizable: true });
    const keys = Array.from({ length: 200 }, (_, at) => (at % 4 === 0 ? 'changed' : 'kept'));
    const results = await Promise.all(
      keys.map((key) => client.get(key).catch(({ message }: Error) => message)),
    );
    results.forEach((text, at) => assert.match(text!, keys[at] === 'kept' ? /^old$/ : TIMEOUT.message));
  });

  it('refuses later writes at once with NO_SPACE, and accepts them when the disks have room', async () => {
    const attached = on(2);
    await attached.set('kept', 'old');
    await failWrite();
    const began = c.now;
    for (const client of [attached, on(3)])
      await assert.rejects(client.set('kept', 'refused'), {
        csError: CsError.NO_SPACE,
        mayHaveTakenEffect: false,
      });
    assert.ok(c.now - began < 200, `${c.now - began} ms`);
    setFull(false);
    await c.run(3000);
    await attached.set('later', 'newer');
    assert.deepEqual(await on(1).all(), ['new', 'old', 'newer']);
  });

  it('shows a failed write to live queries only when it is safe, although nobody else calls', async () => {
    const seen: Record<string, unknown[]> = { earlier: [], later: [], other: [] };
    const follow = async (name: string, key: string): Promise<void> => {
      for await (const text of on(1).get.watch(key)) seen[name]!.push(text);
    };
    void follow('earlier', 'changed');
    await c.run(500);
    await failWrite();
    void follow('other', 'kept');
    await c.run(2000);
    assert.deepEqual(seen, { earlier: ['old'], later: [], other: ['old'] });
    setFull(false);
    await c.run(4000);
    assert.deepEqual(seen, { earlier: ['old', 'new'], later: [], other: ['old'] });
    await failWrite('newer');
    void follow('later', 'changed');
    await c.run(2000);
    assert.deepEqual(seen['later'], []);
    setFull(false);
    await c.run(4000);
    assert.deepEqual(seen['later'], ['newer']);
  });

  it('answers no query on a node that is then cut off, and blames quorum there', async () => {
    await failWrite();
    c.partition([1, 2], [3]);
    await c.run(15_000);
    for (const linearizable of [false, true])
      await assert.rejects(on(3).withOptions({ linearizable }).get('kept'), /no quorum/);
  });
});
