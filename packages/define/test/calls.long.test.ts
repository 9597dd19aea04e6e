import assert from 'node:assert/strict';
import { Counters, Logger } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { agreed, agreedEntries, ledger, restart, started } from './defined-engines.js';

describe('an engine of defineEngine', () => {
  it('answers commands and queries, and has one state on all members', async () => {
    const c = await started([ledger]);
    assert.deepEqual(await c.use(ledger, 3).entries(), []);
    const length: number = await c.use(ledger, 1).add('a');
    assert.equal(length, 1);
    assert.equal(await c.use(ledger, 2).call('add', 'b'), 2);
    assert.deepEqual(await c.use(ledger, 3).entries(), ['a', 'b']);
    assert.deepEqual(await agreedEntries(c), ['a', 'b']);
  });

  it('runs concurrent calls in their order, and a query after the commands before it', async () => {
    const client = (await started([ledger])).use(ledger);
    const entries = Array.from({ length: 3000 }, (_, n) => `${n}`);
    const lengths = entries.map((entry) => client.add(entry));
    assert.deepEqual(await client.entries(), entries);
    assert.deepEqual(
      await Promise.all(lengths),
      entries.map((_, n) => n + 1),
    );
  });

  it('answers more linearizable queries than may wait on the node, each with the latest write', async () => {
    const c = await started([ledger]);
    const reader = c.use(ledger, 2).withOptions({ linearizable: true });
    await c.use(ledger, 1).add('first');
    const answers = await Promise.all(Array.from({ length: 100 }, () => reader.entries()));
    assert.deepEqual(answers, Array(100).fill(['first']));
  });

  it('gives the caller what a command throws, and rolls its earlier changes back', async () => {
    const c = await started([ledger]);
    const client = c.use(ledger);
    await assert.rejects(client.fail('x'), (error: Error & { code: string }) => {
      assert.deepEqual([error.code, error.message], ['COTERIE_E_CALL_FAILED', 'no x']);
      return (error.cause as { code: string }).code === 'E_NO';
    });
    assert.equal(await client.add('y'), 1);
    assert.deepEqual(await agreedEntries(c), ['y']);
  });

  it('refuses unknown names and values that are not plain data', async () => {
    const client = (await started([ledger])).use(ledger);
    const invalid = { code: 'COTERIE_E_CALL_INVALID', mayHaveTakenEffect: false };
    for (const name of ['nothing', 'constructor', '__proto__'])
      await assert.rejects(client.call(name), invalid);
    await assert.rejects(
      client.echo(() => 1),
      { ...invalid, message: 'ledger.echo: a function is not plain data' },
    );
    await assert.rejects(client.echo({ id: Promise.resolve(1) }), /field id: is an "await" missing\?/);
    await assert.rejects(client.withOptions({ idempotencyKey: 17 as never }).echo(1), /must be a string of/);
    await assert.rejects(client.echo('x'.repeat(1_000_001)), invalid);
    const value = new Map<unknown, unknown>([
      [1n, new Set([new Date(5), Buffer.from('b'), 'x'.repeat(900_000)])],
    ]);
    assert.deepEqual(await client.echo(value), value);
  });

  it('runs a timer once and not early, whatever the wall clocks say, and when its node is gone', async () => {
    const c = await started([ledger]);
    const client = c.use(ledger, 1);
    const begun = c.now;
    await client.later(10_000, 'late');
    assert.equal(await client.never(await client.later(5000, 'cancelled')), true);
    c.node(2).process.wallOffset += 3_600_000;
    await c.use(ledger, 2).time();
    await restart(c, 3);
    c.node(3).process.wallOffset += 3_600_000;
    c.crash(1);
    assert.ok(await c.runUntil(() => c.node(3).engine(ledger.engine).state.entries.size > 0));
    assert.ok(c.now - begun > 9998 && c.now - begun < 10_300, `${c.now - begun}`);
    assert.deepEqual(await agreedEntries(c), ['late']);
  });

  it('runs many timers that are due at once, in their order', async () => {
    const c = await started([ledger]);
    const client = c.use(ledger);
    const entries = Array.from({ length: 2500 }, (_, n) => `${n}`);
    await Promise.all(entries.map((entry) => client.later(500, entry)));
    assert.deepEqual(await agreedEntries(c), entries);
  });

  it('has the time of day, also on a node that joins after a long silence', async () => {
    const c = await started([ledger]);
    await c.use(ledger, 1).time();
    await c.run(20_000);
    await restart(c, 3);
    const lag = (await c.use(ledger, 3).time()) - c.node(3).process.wall();
    assert.ok(lag <= 0 && lag > -100, `${lag}`);
  });

  it('sends events to the listeners of all nodes, in their order', async () => {
    const c = await started([ledger]);
    const heard: string[] = [];
    const off = c.use(ledger, 2).on('added', (entry) => heard.push(entry));
    const looping = c.use(ledger, 3);
    const loop = looping.events('added');
    await c.run(10);
    const client = c.use(ledger, 1);
    await Promise.all([client.add('a'), client.add('b')]);
    await c.run(100);
    off();
    await client.add('c');
    await c.run(100);
    await looping.close();
    assert.deepEqual(heard, ['a', 'b']);
    const read: string[] = [];
    for await (const entry of loop) read.push(entry);
    assert.deepEqual(read, ['a', 'b', 'c']);
  });

  it('cleans up after a caller that closes, dies or loses its node, and tells one that is back', async () => {
    const c = await started([ledger], { nodes: 4 });
    const clients = c.ids.map((id) => c.use(ledger, id));
    let left = 0;
    clients[0]!.on('left', () => left++);
    await Promise.all(clients.map((client) => client.enter()));
    const present = async () => (await agreed(c, ledger)).present.size;
    await clients[1]!.close();
    assert.equal(await present(), 3);
    for (const connection of c.node(3).clients) connection.disconnect();
    assert.equal(await present(), 2);
    clients[3]!.onResync(() => void clients[3]!.enter());
    c.crash(4);
    assert.equal(await present(), 1);
    c.start(4);
    assert.equal(await present(), 2);
    assert.equal(left, 3);
  });

  it('does nothing without quorum, and continues when it is back', async () => {
    const c = await started([ledger]);
    const [hasty, patient] = [c.use(ledger, 3, { timeout: 1000 }), c.use(ledger, 3)];
    await Promise.all([hasty.add('a'), patient.add('b')]);
    c.partition([1, 2], [3]);
    await c.settled();
    const timeout = { code: 'COTERIE_E_CALL_TIMEOUT', message: /no quorum/, mayHaveTakenEffect: false };
    await assert.rejects(hasty.add('never'), timeout);
    await assert.rejects(hasty.entries(), timeout);
    const waiting = patient.add('c');
    await c.run(1000);
    c.heal();
    assert.equal(await waiting, 3);
    assert.equal(await hasty.add('d'), 4);
  });

  it('shows no answer, result or event of a command that the other members lack', async () => {
    const c = await started([ledger]);
    const [writer, reader] = [c.use(ledger, 3), c.use(ledger, 3)];
    const seen: unknown[] = [];
    reader.on('added', (entry) => seen.push(entry));
    await writer.time();
    await c.run(100);
    c.network.filter = (from, _, bytes) => from !== 3 || !Buffer.from(bytes).includes('secret');
    const answer = writer.add('secret').then((length) => seen.push(length));
    assert.ok(await c.runUntil(() => c.node(3).engine(ledger.engine).state.entries.size > 0));
    const result = reader.entries().then((entries) => seen.push(entries));
    await c.run(20);
    c.partition([1, 2], [3]);
    await c.settled();
    assert.equal(await c.use(ledger, 1).add('first'), 1);
    assert.deepEqual(seen, []);
    c.network.calm();
    c.heal();
    await Promise.all([answer, result]);
    assert.deepEqual(await agreedEntries(c), ['first', 'secret']);
  });

  it('repeats a call whose answer was lost, and the command runs once', async () => {
    const c = await started([ledger]);
    const client = c.use(ledger, 3);
    await client.add('a');
    const answer = client.add('b');
    assert.ok(await c.runUntil(() => c.node(1).engine(ledger.engine).state.entries.size > 1));
    c.restart(3);
    assert.equal(await answer, 2);
    assert.deepEqual(await agreedEntries(c), ['a', 'b']);
  });

  it('checks arguments with a Standard Schema or a JSON Schema', async () => {
    const trimmed = {
      '~standard': {
        version: 1,
        vendor: 'test',
        validate: (value: unknown) =>
          typeof value === 'string' ? { value: value.trim() } : { issues: [{ message: 'not a string' }] },
      },
    };
    const checked = defineEngine({
      name: 'checked',
      durable: false,
      tables: {},
      commands: { repeat: (_, text: string, times?: number) => text.repeat(times!) },
      schemas: { repeat: [trimmed, { type: 'integer', minimum: 1, default: 2 }] },
    });
    const client = (await started([checked])).use(checked);
    assert.equal(await client.repeat(' a '), 'aa');
    const refusal = (message: string) => ({
      code: 'COTERIE_E_CALL_INVALID',
      message: `checked.repeat: ${message}`,
    });
    await assert.rejects(client.call('repeat', 1), refusal('argument 1: not a string'));
    await assert.rejects(client.repeat('a', 0), refusal('argument 2: must be >= 1'));
    await assert.rejects(client.call('repeat', 'a', 1, 1), refusal('3 arguments, for 2 at most'));
  });

  it('gives all members the same settings, also if their files differ', async () => {
    const tuned = defineEngine({
      name: 'tuned',
      settings: { step: 1, unit: 'm', strict: false },
      durable: false,
      tables: { sums: table<number>() },
      commands: {
        add: ({ sums, settings }) =>
          `${sums.set('', (sums.get('') ?? 0) + settings.step).get('')}${settings.unit}`,
      },
      queries: { strict: ({ settings }) => settings.strict },
    });
    const c = await started([tuned], { config: { tuned: { step: 2, strict: 'yes' } } });
    const client = c.use(tuned, 1);
    assert.equal(await client.strict(), true);
    assert.equal(await client.add(), '2m');
    c.reload({ tuned: { step: 10 } }, 3);
    await c.run(100);
    assert.equal(await client.add(), '12m');
    c.write({ tuned: { step: 100, unit: 'km' } }, 2);
    await restart(c, 2);
    assert.equal(await client.add(), '112km');
    assert.deepEqual(await agreed(c, tuned), { sums: new Map([['', 112]]) });
  });

  it('injects capabilities, and logs the bugs of handlers', async () => {
    const loud = defineEngine({
      name: 'loud',
      inject: { log: Logger, counters: Counters },
      durable: false,
      tables: {},
      commands: {
        say: ({ log, counters }, text: string) => (log.info(text), ++counters.counter('said').value),
        crash: (_, value?: { deep: number }) => value!.deep,
      },
    });
    const c = await started([loud]);
    assert.equal(await c.use(loud).say('hello'), 1);
    await assert.rejects(c.use(loud).crash(), { code: 'COTERIE_E_CALL_FAILED' });
    const { log } = c.node(1);
    assert.ok(log.some((line) => line.endsWith('hello')));
    assert.ok(log.some((line) => /command crash threw: TypeError[^]*calls\.long\.test/.test(line)));
  });

  it('cuts an error of 20 MB in the log, and keeps its frames', async () => {
    const crash = (): never => {
      throw new TypeError('x'.repeat(20_000_000));
    };
    const loud = defineEngine({ name: 'loud', durable: false, tables: {}, commands: { crash } });
    const c = await started([loud], { nodes: 1 });
    await assert.rejects(c.use(loud).crash(), { code: 'COTERIE_E_CALL_FAILED' });
    const line = c.node(1).log.find((each) => each.includes('command crash threw'))!;
    assert.ok(line.length < 21_000, `${line.length} characters`);
    assert.match(line, /TypeError: x{9000}.*cut from 200\d+ characters[^]*calls\.long\.test/);
  });

  it('logs a repeated bug once a second, and does not let it hide the bug of another handler', async () => {
    const crash = (_: unknown, value?: { deep: number }): number => value!.deep;
    const buggy = defineEngine({
      name: 'buggy',
      durable: false,
      tables: {},
      commands: { often: crash, once: crash },
    });
    const c = await started([buggy]);
    const client = c.use(buggy);
    await Promise.allSettled([client.often(), client.often(), client.often(), client.once()]);
    const sources = c.nodes[0]!.log.flatMap((line) => /command (\w+) threw/.exec(line)?.[1] ?? []);
    assert.deepEqual(sources, ['often', 'once']);
  });
});
