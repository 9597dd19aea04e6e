import assert from 'node:assert/strict';
import { once } from 'node:events';
import { defineEngine, table, type ActionContext, type ActionOptions } from '@coterie/sdk/define';
import type { ClusterOptions, FakeAction, SimulatedCluster } from '@coterie/testkit';
import { explain } from '../dist/handlers/explain.js';
import { restart, started } from './defined-engines.js';

const TIMEOUT_MS = 2000;
/** After its timeout, the first attempt may go on for this long. */
const PATIENCE_MS = 60_000;
/** More than the ring needs to pass on a change. */
const MARGIN_MS = 1500;

function queueOf(options: ActionOptions<'lost'>, maxAttempts?: number) {
  return defineEngine({
    name: 'queue',
    durable: true,
    tables: { notes: table<string>() },
    internal: {
      note: ({ notes }): void => void notes.set(`${notes.size}`, 'note'),
      lost({ notes }, error: string, name: string): void {
        if (name === 'stubborn' && notes.size === 0) throw new Error('not yet');
        notes.set(`${notes.size}`, `${name}: ${error}`);
      },
    },
    queries: { notes: ({ notes }) => [...notes.values()] },
    actions: { work: (_, _name: string) => undefined },
    actionOptions: { work: { timeout: TIMEOUT_MS, ...options } },
    maxAttempts: maxAttempts === undefined ? {} : { work: maxAttempts },
    commands: {
      add: ({ after }, ...names: string[]) => names.map((name) => after(0, 'work', name)),
      later: ({ after }) => [after(1e9, 'note'), after(1e9, 'work', 'later')],
      cancel: ({ cancel }, timer: number, options?: object) => cancel(timer, options!),
      schedule: ({ after }, delay: unknown, name: string) => after(delay as number, name as 'note'),
      cancelAll: ({ cancel }, timers: number[]) => timers.map(cancel),
    },
  });
}

const hang = (): Promise<never> => new Promise(() => undefined);

describe('a job', function () {
  this.timeout(300_000);
  let c: SimulatedCluster;
  let queue: ReturnType<typeof queueOf>;
  const runs = (): string[] => c.actions.runs.map(({ args, attempt }) => `${String(args[0])} ${attempt}`);
  const value = (key: string): unknown => c.nodes[0]!.executive.database.get(key)?.value;
  const failing = (): number => Number(value('stats.queue.data.failing_actions'));

  /** Starts a cluster, and waits until the first of the jobs has begun. Returns their numbers. */
  async function begin(
    work: FakeAction,
    options: ActionOptions<'lost'> & { maxAttempts?: number; cluster?: Partial<ClusterOptions> } = {},
    names: readonly string[] = ['a'],
  ): Promise<number[]> {
    const { maxAttempts, cluster, ...actionOptions } = options;
    c = await started([(queue = queueOf(actionOptions, maxAttempts))], cluster);
    c.actions.fake(queue, { work });
    const timers = await c.use(queue).add(...names);
    assert.ok(await c.runUntil(() => c.actions.runs.length > 0));
    return timers;
  }

  describe('that outlasts its timeout', () => {
    it('is not retried while it runs, and its success counts if it has never obtained a signal', async () => {
      const gate = new EventTarget();
      await begin(({ call }) => once(gate, 'open').then(() => call('note')));
      await c.run(TIMEOUT_MS + PATIENCE_MS - MARGIN_MS);
      gate.dispatchEvent(new Event('open'));
      await c.run(30_000);
      assert.deepEqual([runs(), failing(), await c.use(queue).notes()], [['a 1'], 0, ['note']]);
    });

    const reactions: Record<string, (context: ActionContext, opened: Promise<unknown>) => Promise<unknown>> =
      {
        'listens to its signal': ({ signal }) => once(signal, 'abort'),
        'listens to a derived signal': ({ signal }) => once(AbortSignal.any([signal]), 'abort'),
        'checks its signal only afterwards': (context, opened) => opened.then(() => context.signal.aborted),
        'has started a watch': async ({ use }, opened) => (await use(queue).notes.watch().next(), opened),
      };
    for (const [how, react] of Object.entries(reactions))
      it(`can store nothing, and is retried if it ${how}, because it may have given up`, async () => {
        const gate = new EventTarget();
        const storing = (context: ActionContext): Promise<unknown> =>
          context.call('note').catch(() => undefined);
        await begin(
          (context) =>
            context.attempt === 1 && react(context, once(gate, 'open')).then(() => storing(context)),
        );
        await c.run(TIMEOUT_MS + MARGIN_MS);
        gate.dispatchEvent(new Event('open'));
        await c.run(5000);
        assert.deepEqual([runs(), await c.use(queue).notes()], [['a 1', 'a 2'], []]);
      });

    for (const signal of [undefined, new AbortController().signal])
      it(`can store nothing after a cancellation, even with ${signal ? 'its own' : 'an undefined'} signal for the call`, async () => {
        const gate = new EventTarget();
        let refusal: unknown;
        const [timer] = await begin(async ({ use }) => {
          const client = use(queue).withOptions({ signal } as object) as unknown as ActionContext;
          await once(gate, 'open');
          refusal = await client.call('note').catch(({ code }: { code: string }) => code);
        });
        await c.run(TIMEOUT_MS + MARGIN_MS);
        await c.use(queue).cancel(timer!, { abort: true });
        await c.run(MARGIN_MS);
        gate.dispatchEvent(new Event('open'));
        await c.run(MARGIN_MS);
        assert.deepEqual([refusal, await c.use(queue).notes()], ['COTERIE_E_CALL_ABORTED', []]);
      });

    it('occupies only one slot, and keeps it until its time is up', async () => {
      await begin((_, name) => name === 'a' && hang(), { concurrency: 2 });
      await c.run(TIMEOUT_MS + PATIENCE_MS - 2 * MARGIN_MS);
      await c.use(queue).add('b');
      await c.run(MARGIN_MS);
      assert.deepEqual([runs(), failing()], [['a 1', 'b 1'], 0]);
      await c.run(2 * MARGIN_MS);
      assert.deepEqual([runs(), failing()], [['a 1', 'b 1', 'a 2'], 1]);
    });

    it('gets twice as long in its next attempt, so that a slow job finishes in the end', async () => {
      await begin(hang);
      await c.run(2 * TIMEOUT_MS + 3 * PATIENCE_MS);
      assert.deepEqual(runs(), ['a 1', 'a 2']);
      await c.run(3 * MARGIN_MS);
      assert.deepEqual(runs(), ['a 1', 'a 2', 'a 3']);
    });
  });

  it('completes only when the calls that it has not awaited have ended', async () => {
    await begin(({ call }) => void call('note').then(() => call('note')));
    await c.run(30_000);
    assert.deepEqual([runs(), await c.use(queue).notes()], [['a 1'], ['note', 'note']]);
  });

  it('keeps to its concurrency when a short action with spare jobs becomes slow, and every job runs once', async () => {
    const opener = new EventTarget();
    const gate = once(opener, 'open');
    const names = Array.from({ length: 150 }, (_, at) => `${at}`);
    await begin((_, name) => Number(name) >= 100 && gate, { concurrency: 4, timeout: 60_000 }, names);
    await c.run(10_000);
    assert.equal(runs().length, 104);
    opener.dispatchEvent(new Event('open'));
    await c.run(10_000);
    assert.deepEqual(runs().sort(), names.map((name) => `${name} 1`).sort());
  });

  describe('with onGiveUp', () => {
    const options = { maxAttempts: 2, onGiveUp: 'lost' } as const;

    it('runs that command once when it has failed for good, and again only after a retry by an operator', async () => {
      const [timer] = await begin((_, name) => assert.equal(name, 'b', 'refused'), options, ['a', 'b']);
      await c.run(5000);
      await restart(c, 1);
      assert.match((await c.use(queue).notes()).join('|'), /^a: refused[^|]*$/);
      await c.use(queue).call('$retry', timer);
      await c.run(5000);
      assert.deepEqual([(await c.use(queue).notes()).length, failing()], [2, 1]);
    });

    const problems = (): unknown[] =>
      c.nodes.map(({ executive }) => executive.database.get('runtime.problem.queue.failing') !== undefined);
    const [EVERYWHERE, NOWHERE] = [true, false].map((is) => [is, is, is]);

    it('is a problem in the status until that command has committed, and again while it is retried', async () => {
      const work: FakeAction = ({ attempt }) => (attempt > 2 ? hang() : assert.fail('refused'));
      const [timer] = await begin(work, options, ['stubborn']);
      await c.run(5000);
      assert.deepEqual([problems(), failing()], [EVERYWHERE, 2]);
      await c.use(queue).schedule(0, 'note');
      await c.run(20_000);
      await restart(c, 2);
      await c.run(MARGIN_MS);
      assert.deepEqual([problems(), failing()], [NOWHERE, 1]);
      await c.use(queue).call('$retry', timer);
      await c.run(MARGIN_MS);
      assert.deepEqual(problems(), EVERYWHERE);
      await c.use(queue).call('$drop', timer);
      await c.run(MARGIN_MS);
      assert.deepEqual([problems(), failing()], [NOWHERE, 0]);
    });

    it('stays a problem if an operator drops that command, whatever happens to other jobs', async () => {
      const [timer] = await begin(() => assert.fail('refused'), options, ['stubborn']);
      await c.run(5000);
      assert.equal(await c.use(queue).call('$drop', timer! + 1), true);
      await c.use(queue).add('handled');
      await c.run(20_000);
      assert.deepEqual([problems(), failing(), (await c.use(queue).notes()).length], [EVERYWHERE, 2, 1]);
    });

    it('may have arguments of up to 490,000 bytes', async () => {
      const name = 'x'.repeat(490_000 - 'j["work",""]'.length);
      await begin(() => assert.fail('refused'), options, [name]);
      await assert.rejects(c.use(queue).add(`${name}x`), {
        code: 'COTERIE_E_CALL_TOO_LARGE',
        message: /onGiveUp/,
      });
      await c.run(10_000);
      assert.ok((await c.use(queue).notes())[0] === `${name}: refused`);
    });
  });

  describe('whose node goes away', () => {
    const options = { timeout: 600_000, maxAttempts: 2 };
    const untilAborted = ({ signal }: ActionContext): Promise<unknown> => once(signal, 'abort');
    const holder = (): number => c.actions.runs.at(-1)!.node;

    it('is not charged for any number of orderly stops', async () => {
      await begin(untilAborted, options);
      for (let stops = 0; stops < 3; stops++) await restart(c, holder());
      assert.deepEqual([runs(), failing()], [['a 1', 'a 2', 'a 3', 'a 4'], 0]);
    });

    it('may finish when all nodes stop at once, and is not charged for that', async () => {
      const gate = new EventTarget();
      const work: FakeAction = (context, name) =>
        name === 'short' ? once(gate, 'open') : untilAborted(context);
      await begin(work, options, ['long', 'short']);
      for (let stops = 0; stops < 3; stops++) {
        for (const id of c.ids) c.leave(id);
        await c.run(3000);
        gate.dispatchEvent(new Event('open'));
        assert.ok(await c.runUntil(() => c.ids.every((id) => c.alive(id) === undefined)));
        c.start();
        await c.run(15_000);
      }
      assert.deepEqual([runs(), failing()], [['long 1', 'short 1', 'long 2', 'long 3', 'long 4'], 0]);
    });

    it('does not hold up the stop of another node', async () => {
      await begin(untilAborted, options);
      const other = c.ids.find((id) => id !== holder())!;
      c.leave(other);
      await c.run(MARGIN_MS);
      assert.deepEqual([c.alive(other), runs()], [undefined, ['a 1']]);
    });

    /** Starts a job, and returns the signals of its attempts. */
    async function signalsOfJob(): Promise<AbortSignal[]> {
      const signals: AbortSignal[] = [];
      await begin((context) => (signals.push(context.signal), untilAborted(context)), options);
      return signals;
    }

    it('is aborted on a paused node once that node finds that it has lost the lease', async () => {
      const signals = await signalsOfJob();
      const paused = holder();
      c.node(paused).process.pause(15_000);
      // The node misses the packets of the ring change, so it rejoins without ever losing quorum.
      c.partition(
        [paused],
        c.ids.filter((id) => id !== paused),
      );
      await c.run(14_000);
      c.heal();
      await c.run(15_000);
      assert.deepEqual([runs(), failing()], [['a 1', 'a 2'], 0]);
      assert.match(String(signals[0]!.reason), /has lost the lease/);
      assert.equal(signals[1]!.aborted, false);
    });

    it('is not aborted by a ring change in which its node keeps the lease', async () => {
      const signals = await signalsOfJob();
      for (const other of c.ids.filter((id) => id !== holder())) {
        c.node(other).process.pause(15_000);
        await c.run(30_000);
        await c.use(queue, other).later();
        await restart(c, other);
      }
      assert.deepEqual([runs(), signals[0]!.aborted], [['a 1'], false]);
    });

    it('keeps its lease while the disks are full, so that no node can renew it', async () => {
      await begin(() => undefined, { ...options, maxAttempts: 1 });
      // The member with the lowest id writes first once the disks have room, so it must not be the holder.
      c.actions.fake(queue, { work: untilAborted });
      c.leave(1);
      await c.run(5000);
      await c.use(queue, 2).add('b');
      await c.run(MARGIN_MS);
      c.start(1);
      await c.run(10_000);
      for (const id of c.ids) c.disk(id).full = true;
      await c
        .use(queue, 2, { timeout: 1000 })
        .later()
        .catch(() => undefined);
      await c.run(90_000);
      for (const id of c.ids) c.disk(id).full = false;
      await c.run(60_000);
      assert.deepEqual([runs(), failing()], [['a 1', 'b 1'], 0]);
    });

    it('is charged from the second loss of a node in a row, and so reaches maxAttempts', async () => {
      await begin(hang, options);
      const failures: number[] = [];
      for (let losses = 0; losses < 3; losses++) {
        c.restart(holder());
        await c.run(10_000);
        failures.push(failing());
      }
      assert.deepEqual(
        [runs(), failures],
        [
          ['a 1', 'a 2', 'a 3'],
          [0, 1, 1],
        ],
      );
    });

    for (const how of ['leave', 'crash'] as const)
      it(`never starts again with maxAttempts: 1 after a ${how}`, async () => {
        await begin(untilAborted, { ...options, maxAttempts: 1 });
        c[how](holder());
        await c.run(30_000);
        assert.deepEqual([runs(), failing()], [['a 1'], 1]);
      });

    for (const timeout of [undefined, 20_000])
      it(`gets its signal after system.action_stop_timeout (${timeout ?? 'default'}), and time to clean up`, async () => {
        let signal!: AbortSignal;
        const config = timeout === undefined ? {} : { system: { action_stop_timeout: timeout } };
        await begin((context) => ((signal ??= context.signal), hang()), { ...options, cluster: { config } });
        const node = holder();
        c.leave(node);
        await c.run((timeout ?? 4000) - 100);
        assert.equal(signal.aborted, false);
        await c.run(Math.max(3000, (timeout ?? 0) / 4));
        assert.deepEqual([signal.aborted, c.alive(node) !== undefined, runs()], [true, true, ['a 1']]);
        await c.run(MARGIN_MS);
        assert.deepEqual([c.alive(node), runs()], [undefined, ['a 1', 'a 2']]);
      });
  });

  it('is aborted by cancel with "abort", and not by a plain cancel', async () => {
    const signals: AbortSignal[] = [];
    const work: FakeAction = ({ signal }) => (signals.push(signal), once(signal, 'abort'));
    const [a, b, other] = await begin(work, { timeout: 600_000 }, ['a', 'b', 'c']);
    const client = c.use(queue, 3);
    await assert.rejects(client.cancel(`${other}` as never, { abort: true }), /must be the number/);
    await assert.rejects(client.cancel(other!, { abrot: true }), /must be \{ abort: true \}/);
    assert.deepEqual(
      [await client.cancel(a!, { abort: true }), await client.cancelAll([b!])],
      [true, [true]],
    );
    await c.run(30_000);
    assert.deepEqual(
      signals.map(({ aborted }) => aborted),
      [true, false, false],
    );
    assert.deepEqual([await client.cancel(a!, { abort: true }), failing()], [false, 0]);
  });

  it('cannot be scheduled with a wrong name or delay, and the error names the mistake', async () => {
    await begin(() => undefined);
    await assert.rejects(c.use(queue).schedule(0, 'wrok'), /there is no command or action wrok/);
    await assert.rejects(c.use(queue).schedule('1000', 'work'), /number of milliseconds, not '1000'/);
    await assert.rejects(c.use(queue).schedule(undefined, 'work'), /number of milliseconds, not undefined/);
  });

  it('can be dropped while it waits, unlike the timer of a command', async () => {
    await begin(() => undefined);
    const client = c.use(queue);
    const timers = await client.later();
    await assert.rejects(
      client.call('$drop', { name: 'wrok', pending: true }),
      /no action or command named wrok/,
    );
    assert.deepEqual(await Promise.all(timers.map((timer) => client.call('$drop', timer))), [false, true]);
  });

  it('is retried after the delays of its backoff', async () => {
    await begin(() => assert.fail('refused'), { backoff: { first: 10_000, max: 30_000 } });
    await c.run(95_000);
    [10_000, 20_000, 30_000, 30_000].forEach((ms, at) => {
      const pause = c.actions.runs[at + 1]!.at - c.actions.runs[at]!.at;
      assert.ok(pause >= 0.75 * ms && pause <= ms + MARGIN_MS, `${pause} for ${ms}`);
    });
    for (const backoff of [5000, { first: 0 }, { first: 9, max: 8 }, { longest: 9 }, { max: NaN }])
      assert.throws(
        () => queueOf({ backoff } as ActionOptions),
        /the backoff of work/,
        JSON.stringify(backoff),
      );
  });

  it('shows in the backlog while it is due, with a warning only while the wait keeps growing', async () => {
    const gate = new EventTarget();
    const names = Array.from({ length: 21 }, () => '.'.repeat(9000));
    let isOpen = false;
    await begin(() => isOpen || once(gate, 'open'), { timeout: 600_000, concurrency: 1 }, names);
    await c.use(queue).later();
    await c.run(20_000);
    assert.deepEqual(
      [Number(value('stats.queue.backlog.work.due')), value('runtime.problem.queue.backlog')],
      [20, undefined],
    );
    await c.run(15_000);
    assert.ok(Number(value('stats.queue.backlog.work.oldest_ms')) > 30_000);
    assert.match(
      String(value('runtime.problem.queue.backlog')),
      /action work of the engine queue wait longer/,
    );
    isOpen = gate.dispatchEvent(new Event('open'));
    await c.run(5000);
    assert.deepEqual(
      [Number(value('stats.queue.backlog.work.due')), value('runtime.problem.queue.backlog')],
      [0, undefined],
    );
  });
});

describe('the stored error of a job', () => {
  const cycle = new Error('again');
  cycle.cause = cycle;
  const refused = new AggregateError([new Error('refused ::1'), new Error('refused 127.0.0.1')]);
  const cases: [string, unknown, string][] = [
    [
      'nested causes',
      new TypeError('fetch failed', { cause: refused }),
      'fetch failed: refused ::1; refused 127.0.0.1',
    ],
    ['a plain object', { status: 503 }, '{ status: 503 }'],
    ['an error without a message', new RangeError(), 'RangeError'],
    ['a cycle of causes', cycle, 'again'],
    ['a string', 'no', 'no'],
    ['an error at the limit of its length', 'x'.repeat(500), 'x'.repeat(500)],
    [
      'a longer error with its cause',
      new Error('x'.repeat(600), { cause: 'root' }),
      `${'x'.repeat(349)}…${'x'.repeat(144)}: root`,
    ],
  ];
  for (const [what, error, text] of cases) it(`describes ${what}`, () => assert.equal(explain(error), text));
});
