import assert from 'node:assert/strict';
import { mayHaveTakenEffect } from '@coterie/sdk/client';
import { defineEngine, table } from '@coterie/sdk/define';
import { explore } from '@coterie/test-support';
import { Prng } from '@coterie/testkit';
import { agreed, agreedEntries, ledger, ledgerOf, started } from '../defined-engines.js';
import { strike } from './strike.js';

const durableLedger = ledgerOf(true);

/** Programs call while faults strike. Each entry is in the ledger once at most, and exactly where its answer says. */
async function campaign(seed: number, durable: boolean): Promise<void> {
  const engine = durable ? durableLedger : ledger;
  const c = await started([engine], { seed, nodes: seed % 2 === 0 ? 3 : 5 });
  const random = new Prng(seed);
  const clients = c.ids.map((id) => c.use(engine, id, { timeout: id === 2 ? 1500 : 600_000 }));
  const outcomes = new Map<string, number | Error>();
  const heard: string[] = [];
  const reads: { entries: readonly string[] }[] = [];
  const calls: Promise<unknown>[] = [];
  clients[0]!.on('added', (entry) => heard.push(entry));
  const callAll = (): void =>
    clients.forEach((client, at) => {
      for (let n = random.below(3); n > 0; n--) {
        const entry = `${at} ${calls.length}`;
        const note = (outcome: number | Error) => outcomes.set(entry, outcome);
        calls.push((random.chance(0.1) ? client.fail(entry) : client.add(entry)).then(note, note));
      }
      if (random.chance(0.1))
        calls.push(
          client.entries().then(
            (entries) => reads.push({ entries }),
            () => undefined,
          ),
        );
    });
  for (let round = 0; round < 14; round++) {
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
  await c.run(3000);
  const entries = await agreedEntries(c, engine);
  assert.deepEqual(
    c.nodes.flatMap(({ log }) => log.filter((line) => line.includes('has diverged'))),
    [],
  );

  assert.equal(new Set(entries).size, entries.length, 'a call has run twice');
  for (const [entry, outcome] of outcomes) {
    if (typeof outcome === 'number') assert.equal(entries[outcome - 1], entry, 'an answer was wrong');
    else if (outcome.message === `no ${entry}`) assert.ok(!entries.includes(entry));
    else {
      assert.ok(entry.startsWith('1 '), `a patient call has failed: ${outcome.message}`);
      assert.ok(
        mayHaveTakenEffect(outcome) || !entries.includes(entry),
        `${entry} was said to have no effect`,
      );
    }
  }
  for (const at of clients.keys()) {
    const own = entries.filter((entry) => entry.startsWith(`${at} `)).map((entry) => Number(entry.slice(2)));
    assert.deepEqual(
      own,
      own.toSorted((a, b) => a - b),
      'the calls of a client are out of order',
    );
  }
  for (const read of reads)
    assert.deepEqual(read.entries, entries.slice(0, read.entries.length), 'a query has seen what was lost');
  assert.deepEqual(
    heard,
    entries.filter((entry) => heard.includes(entry)),
    'an event was not true',
  );
}

describe('a defined engine under faults', function () {
  this.timeout(120_000);

  for (const durable of [false, true])
    explore(`runs each call once and in order, ${durable ? 'with power losses' : 'in memory'}`, 2, (seed) =>
      campaign(seed, durable),
    );

  it('repeats no call of a caller that it has forgotten', async () => {
    const c = await started([ledger]);
    const client = c.use(ledger, 3, { timeout: Infinity });
    await client.add('a');
    const doubtful = client.add('b').catch((error: unknown) => error);
    assert.ok(await c.runUntil(() => c.node(1).engine(ledger.engine).state.entries.size > 1));
    c.crash(3);
    const unsent = client.add('c');
    await c.run(11 * 60_000);
    c.start(3);
    const error = (await doubtful) as { code: string };
    assert.deepEqual([error.code, mayHaveTakenEffect(error)], ['COTERIE_E_CALL_UNANSWERED', true]);
    assert.equal(await unsent, 3);
  });

  it('keeps its store small, however many calls and callers there have been', async () => {
    const counter = defineEngine({
      name: 'counter',
      durable: true,
      tables: { counts: table<number>() },
      commands: { add: ({ counts }, _: string) => counts.set('', (counts.get('') ?? 0) + 1).get('') },
    });
    const c = await started([counter]);
    for (let round = 0; round < 100; round++) {
      await using client = c.use(counter, 1 + (round % 3));
      await Promise.all(Array.from({ length: 100 }, () => client.add('x'.repeat(200))));
    }
    await c.run(100);
    const engine = c.node(1).engine(counter.engine) as unknown as { dump(): { callers: number } };
    assert.equal(engine.dump().callers, 0);
    const { records } = await c.disk(1).store('counter').open(c.node(1).process).load();
    const bytes = records.reduce((sum, [, value]) => sum + value.length, 0);
    assert.ok(bytes < 300_000, `${records.length} records of ${bytes} bytes`);
    for (const id of c.ids) c.restart(id);
    assert.equal(await c.use(counter).add(''), 10_001);
  });

  it('acknowledges nothing while the disks are full, and then runs the call once', async () => {
    const c = await started([durableLedger]);
    const client = c.use(durableLedger);
    await client.add('a');
    for (const id of c.ids) c.disk(id).full = true;
    let length: number | undefined;
    void client.add('b').then((answer) => (length = answer));
    await assert.rejects(c.use(durableLedger, 2, { timeout: 3000 }).add('c'), /cannot write to their disks/);
    assert.equal(length, undefined);
    for (const id of c.ids) c.disk(id).full = false;
    assert.deepEqual([await client.entries(), length], [['a', 'b'], 2]);
  });

  it('runs the timers and the clean-up that came due while all nodes were down', async () => {
    const c = await started([durableLedger]);
    const client = c.use(durableLedger);
    await Promise.all([client.enter(), client.later(60_000, 'late'), client.later(3_600_000, 'much later')]);
    for (const id of c.ids) c.crash(id);
    await c.run(61_000);
    c.start();
    const { entries, present } = await agreed(c, durableLedger);
    assert.deepEqual([[...entries.values()], present.size], [['late'], 0]);
  });
});
