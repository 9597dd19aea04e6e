import assert from 'node:assert/strict';
import { mayHaveTakenEffect } from '@coterie/sdk/client';
import { explore } from '@coterie/test-support';
import { Prng } from '@coterie/testkit';
import { logged, started } from '../defined-engines.js';
import { strike } from './strike.js';
import { ACCOUNTS, bankOf, checkSerialisable, type Bug, type Operation, type Seen } from './tables-bank.js';

const HASTY_NODE = 2;

/** Programs call while faults strike. Nodes 1 and 2 have different code, and the others change theirs between starts. */
async function campaign(seed: number, durable: boolean): Promise<void> {
  const random = new Prng(seed);
  const banks = [bankOf(1, durable), bankOf(2, durable)];
  let round = 0;
  const c = await started((id) => [banks[(id <= 2 ? id : id + round) % 2]!], {
    seed,
    nodes: seed % 2 === 0 ? 3 : 5,
  });
  const clients = c.ids.map((id) => c.use(banks[0]!, id, { timeout: id === HASTY_NODE ? 1500 : 600_000 }));
  const history: Operation[] = [];
  const calls: Promise<unknown>[] = [];
  const unexpected: string[] = [];
  const record = (
    node: number,
    writes: string[],
    began: number,
    call: Promise<Pick<Operation, 'seen' | 'amount'>>,
  ): void => {
    const operation: Operation = { id: history.length, writes, began, ended: Infinity, outcome: 'unknown' };
    history.push(operation);
    calls.push(
      call.then(
        (result) => Object.assign(operation, result, { outcome: 'ok', ended: c.now }),
        (error: Error) => {
          if (!mayHaveTakenEffect(error)) operation.outcome = 'no effect';
          if (
            !/halfway|stopped after/.test(error.message) &&
            !(node === HASTY_NODE && /no answer/.test(error.message))
          )
            unexpected.push(error.message);
        },
      ),
    );
  };
  const callAll = (): void =>
    clients.forEach((client, at) => {
      for (let n = random.below(3); n > 0; n--) {
        const id = history.length;
        const from = random.pick(ACCOUNTS);
        const to = random.pick(ACCOUNTS.filter((other) => other !== from));
        const bug: Bug =
          id % 100 === 7 ? 'loop' : random.chance(0.1) ? 'throw' : random.chance(0.03) ? 'large' : 'none';
        const args = [id, from, to, random.pick(ACCOUNTS), bug] as const;
        // The same call through two nodes: the first answer counts.
        const twice = bug === 'none' && at + 1 !== HASTY_NODE && random.chance(0.2);
        const through = twice
          ? [client, clients[0]!].map((each) => each.withOptions({ idempotencyKey: `${id}` }))
          : [client];
        const answers = through.map((each) => each.transfer(...args));
        calls.push(Promise.allSettled(answers));
        record(at + 1, [from, to], c.now, Promise.race(answers));
      }
      const linearizable = random.chance(0.5);
      if (random.chance(0.3))
        record(
          at + 1,
          [],
          linearizable ? c.now : -Infinity,
          client
            .withOptions({ linearizable })
            .all()
            .then((seen) => ({ seen })),
        );
    });
  for (; round < 14; round++) {
    for (let n = 0; n < 4; n++) {
      callAll();
      await c.run(random.below(30) / 10);
    }
    strike(c, random, durable);
    callAll();
    await c.run(random.pick([5, 200, 1500, 4000]));
  }
  c.heal();
  c.network.calm();
  await Promise.all(calls);
  await c.settled();
  await c.run(5000);
  const [final, ...others] = await Promise.all(clients.map((client) => client.all()));
  for (const other of others) assert.deepEqual(other, final);
  assert.deepEqual([unexpected, logged(c, /has diverged|is suspended/)], [[], []]);
  assert.ok(history.filter(({ outcome }) => outcome === 'ok').length > history.length / 2);
  checkSerialisable(history, final!);
}

describe('a bank with tables under faults', function () {
  this.timeout(120_000);

  for (const durable of [false, true])
    explore(
      `is strictly serialisable with two versions of its code, ${durable ? 'with power losses' : 'in memory'}`,
      2,
      (seed) => campaign(seed, durable),
    );

  it('has a checker that finds write skew, a stale read and a lost transfer', () => {
    const seen = (a: number[], b: number[]): Seen => ({
      a: { balance: 100, transfers: a },
      b: { balance: 100, transfers: b },
    });
    const first: Operation = { id: 0, writes: ['a'], began: 0, ended: 1, outcome: 'ok', seen: seen([], []) };
    checkSerialisable([first, { ...first, id: 1, writes: [] }], seen([0], []));
    assert.throws(
      () => checkSerialisable([first, { ...first, id: 1, writes: ['b'] }], seen([0], [1])),
      /cycle/,
    );
    assert.throws(
      () => checkSerialisable([first, { ...first, id: 1, writes: [], began: 2, ended: 3 }], seen([0], [])),
      /cycle/,
    );
    assert.throws(() => checkSerialisable([first], seen([], [])), /has made 0 writes/);
  });
});
