import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { defineEngine, event, table, type TransactionContext } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { agreed, logged, restart, started } from './defined-engines.js';

interface User {
  email: string;
  city?: string;
  age?: number;
}
const tables = {
  counts: table<number>(),
  any: table<unknown>(),
  seats: table<string, [string, number]>(),
  users: table<User>({ unique: ['email'], indexes: ['age', ['city', 'age', { nulls: 'omit' }]] }),
};
const events = { said: event<string>() };
type Script<T = unknown> = (
  context: TransactionContext<typeof tables, { count: unknown }, typeof events>,
) => T;
const scripts: Script[] = [];
let adds = 0;

const lab = defineEngine({
  name: 'lab',
  durable: true,
  maxBytes: 3_000_000,
  settings: { step: 1 },
  tables,
  events,
  internal: { count: ({ counts }, key: string) => counts.set(key, (counts.get(key) ?? 0) + 1) },
  commands: {
    run: (context, script: number) => scripts[script]!(context as never),
    add({ counts, settings }, key: string) {
      adds++;
      return counts.set(key, (counts.get(key) ?? 0) + settings.step).get(key)!;
    },
    enter: ({ any, caller }) => any.set(caller, true),
    fill: (_, length: number) => 'x'.repeat(length),
  },
  queries: {
    read: (context, script: number) => scripts[script]!(context as never),
    get: ({ counts }, key: string) => counts.get(key),
  },
  gone: ({ any, caller }) => any.delete(caller),
});

describe('an engine with tables', function () {
  this.timeout(60_000);
  let c: SimulatedCluster;
  const run = <T>(script: Script<T>, node = 1) =>
    c.use(lab, node).run(scripts.push(script) - 1) as Promise<T>;
  const read = <T>(script: Script<T>, node = 2) =>
    c.use(lab, node).read(scripts.push(script) - 1) as Promise<T>;
  const keys = (entries: Iterable<[unknown, unknown]>): string =>
    Array.from(entries, ([key]) => key).join('');
  beforeEach(async () => void (c = await started([lab])));
  afterEach(() => assert.deepEqual(logged(c, /diverged|suspended/), []));

  it('runs a command once, on one node, and recovers without running it again', async () => {
    let runs = 0;
    assert.equal(await read(({ users }) => users.by('email').get('a')), undefined);
    const id = await run(({ any }) => {
      const row = [crypto.randomUUID(), new Date(), 1n];
      runs++;
      any.set('__proto__', row);
      return row;
    });
    for (const node of c.ids) c.restart(node);
    assert.deepEqual((await agreed(c, lab)).any, new Map([['__proto__', id]]));
    assert.equal(runs, 1);
  });

  const failures: Record<string, readonly [Script, RegExp]> = {
    throws: [({ users }) => users.get('nobody')!.email, /Cannot read/],
    'stores a URL': [({ any }) => any.set('url', new URL('http://localhost')), /URL is not plain data/],
    'changes a prototype in place': [
      ({ users }) => void Reflect.set(users.get('a')!, '__proto__', {}),
      /__proto__/,
    ],
    'stores a long linked list': [
      ({ any }) =>
        any.set(
          'list',
          Array.from({ length: 3000 }).reduce((next) => ({ next }), {}),
        ),
      /levels deep/,
    ],
    'returns a function': [() => Number, /function is not plain data/],
    'returns a promise': [async () => 1, /must not return a promise/],
    'uses an object as a key': [({ any }) => any.set({} as string, 1), /a key is a string/],
    'writes too much': [
      ({ any }) => any.set('a', '€'.repeat(200_000)).set('b', '€'.repeat(200_000)),
      /more than 1000000 bytes/,
    ],
    'violates a unique index': [
      ({ users }) => users.set('b', { email: 'a' }),
      /"a" and "b" of users have the same email/,
    ],
    loops: [
      () => {
        for (;;);
      },
      /stopped after 250 ms/,
    ],
  };
  const limits: Record<string, string> = { 'writes too much': 'TOO_LARGE', loops: 'TIME_LIMIT' };
  for (const [what, [fail, message]] of Object.entries(failures))
    it(`fails only the call, and changes nothing, if a command ${what}`, async () => {
      await run(({ users }) => users.set('a', { email: 'a', age: 1 }));
      const before = await agreed(c, lab);
      const client = c.use(lab);
      const heard: string[] = [];
      client.on('said', (word) => heard.push(word));
      const script: Script = (context) => {
        context.users.get('a')!.age = 2;
        context.after(1, 'count', 'timer');
        context.emit('said', 'never');
        return fail(context);
      };
      const error = {
        code: `COTERIE_E_CALL_${limits[what] ?? 'FAILED'}`,
        message,
        mayHaveTakenEffect: false,
      };
      const answers = await Promise.all([
        client.add('n'),
        assert.rejects(client.run(scripts.push(script) - 1), error),
        client.add('n'),
      ]);
      assert.deepEqual(
        [answers, await agreed(c, lab), heard],
        [[1, undefined, 2], { ...before, counts: new Map([['n', 2]]) }, []],
      );
    });

  it('lets no query write or loop, and no handler keep its context', async () => {
    let kept!: Parameters<Script>[0];
    await run((context) => (kept = context).users.set('a', { email: 'a' }));
    assert.throws(() => kept.users.delete('a'), /after its handler has returned/);
    await assert.rejects(
      read(({ users }) => users.delete('a')),
      /a query cannot write/,
    );
    await assert.rejects(
      read(({ emit }) => emit('said', '')),
      /a query cannot/,
    );
    await assert.rejects(read(failures['loops']![0]), /stopped after/);
    await read(({ users }) => (users.get('a')!.email = 'b'));
    assert.deepEqual(await read(({ users }) => [...users]), [['a', { email: 'a' }]]);
  });

  it('has ordered ranges, which show the writes of their transaction', async () => {
    await run(({ counts, seats }) => {
      for (const key of ['d', 'ba', 'a', 'b', 'x']) counts.set(key, 0);
      for (const number of [10, -1, 9]) for (const row of ['A', 'AB']) seats.set([row, number], row + number);
    });
    const found = await run(({ counts, seats }) => {
      counts.set('c', 0).delete('x');
      const ranges = [
        {},
        { gt: 'b', lte: 'c' },
        { gte: 'b', lt: 'c' },
        { prefix: 'b', reverse: true },
        { reverse: true, limit: 2 },
      ];
      return [
        ...ranges.map((range) => [...counts.keys(range)].join()),
        counts.size,
        [...seats.values({ prefix: ['A'] })].join(),
        (seats.clear(), seats.size),
      ];
    });
    assert.deepEqual(found, ['a,b,ba,c,d', 'ba,c', 'b,ba', 'ba,b', 'd,c', 5, 'A-1,A9,A10', 0]);
  });

  it('keeps indexes, also for changes in place, and checks unique ones at the end', async () => {
    await run(({ users }) =>
      users
        .set('a', { email: '1', city: 'Oslo', age: 30 })
        .set('b', { email: '2', city: 'Oslo', age: 20 })
        .set('c', { email: '3' }),
    );
    const inside = await run(({ users }) => {
      [users.get('a')!.email, users.get('b')!.email] = ['2', '1'];
      for (const [key, user] of users.by('age').range()) users.set(key, { ...user, age: user.age! + 100 });
      users.get('c')!.age = 120;
      return keys(users.by('age').all(120));
    });
    const after = await read(({ users }) => [
      users.by('email').get('1')?.age,
      keys(users.by('city', 'age').range({ prefix: ['Oslo'] })),
      keys(users.by('age').range({ reverse: true, limit: 2 })),
    ]);
    assert.deepEqual([inside, after], ['bc', [120, 'ba', 'ac']]);
    await assert.rejects(
      read(({ users }) => users.by('email').get(undefined as never)),
      /needs a value/,
    );
  });

  it('refuses to grow beyond maxBytes, and continues when there is room', async () => {
    const put = (key: string) => run(({ any }) => any.set(key, 'x'.repeat(999_000)));
    for (const key of 'abc') await put(key);
    await assert.rejects(put('d'), /more than 3000000 bytes \(maxBytes\)/);
    await run(({ any }) => any.delete('a'));
    await put('d');
  });

  it('has no conflict on a hot row, and a large record does not starve beside it', async () => {
    const answers: number[] = [];
    adds = 0;
    let busy = true;
    const loops = [...c.ids, ...c.ids, ...c.ids].map(async (id) => {
      for (const client = c.use(lab, id); busy;) answers.push(await client.add('hot'));
    });
    await c.runUntil(() => answers.length > 300);
    // Calls that are underway have run, and have no answer yet.
    assert.ok(adds <= answers.length + loops.length, `${adds} runs for ${answers.length} calls`);
    let runs = 0;
    await run(({ any }) => (runs++, any.set('large', 'x'.repeat(900_000))));
    busy = false;
    await Promise.all(loops);
    assert.ok(runs > 1 && runs <= 3, `${runs} runs`);
    assert.deepEqual(
      answers.toSorted((a, b) => a - b),
      answers.map((_, at) => at + 1),
    );
  });

  it('runs timers and `gone` once, also when their node has died, and hides internal commands', async () => {
    await assert.rejects(c.use(lab).call('count', 'a'), {
      code: 'COTERIE_E_CALL_INVALID',
      message: /internal/,
    });
    await Promise.all([c.use(lab, 1).enter(), c.use(lab, 2).enter()]);
    await run(({ after, cancel }) => {
      for (let n = 0; n < 1500; n++) after(10_000, 'count', 'late');
      cancel(after(10, 'count', 'cancelled'));
    });
    c.crash(1);
    await c.run(9000);
    assert.equal(await c.use(lab, 2).get('late'), undefined);
    await c.run(1000);
    const { counts, any } = await agreed(c, lab);
    assert.deepEqual([counts, any.size], [new Map([['late', 1500]]), 1]);
  });

  it('does not lose a timer that exceeds its time once', async () => {
    let runs = 0;
    const script = scripts.push(({ counts }) => {
      if (++runs === 1) for (;;);
      counts.set('timer', 1);
    });
    await run(({ after }) => after(1, 'run' as 'count', script - 1));
    assert.deepEqual((await agreed(c, lab)).counts, new Map([['timer', 1]]));
  });

  it('sends events to other nodes, and has the same settings on all', async () => {
    const loop = c.use(lab, 3).events('said');
    await run(({ emit }) => emit('said', 'hello'));
    c.reload({ lab: { step: 10 } }, 3);
    await c.run(100);
    assert.deepEqual([(await loop.next()).value, await c.use(lab, 1).add('n')], ['hello', 10]);
  });

  it("gives the caller an error's data, and a stack with its own line", async () => {
    const script = scripts.push(() => {
      throw Object.assign(new Error('sold out'), {
        statusCode: 409,
        code: 'E_SOLD',
        left: { a: 1n },
        socket: new URL('http://localhost'),
      });
    });
    const placeOrder = () => c.use(lab).run(script - 1);
    const error = (await placeOrder().catch((thrown: unknown) => thrown)) as Error & Record<string, unknown>;
    assert.deepEqual(
      [error['statusCode'], error['left'], error['socket'], (error.cause as typeof error)['code']],
      [409, { a: 1n }, undefined, 'E_SOLD'],
    );
    assert.match(error.stack!, /^CoterieError: sold out\n[^]*at placeOrder .*tables\.long\.test/);
  });

  it('runs a call with an idempotency key once for all clients and nodes, for a day', async () => {
    const add = (node: number, key = 'n') =>
      c.use(lab, node).withOptions({ idempotencyKey: 'order\t1' }).add(key);
    assert.deepEqual(await Promise.all(c.ids.map((id) => add(id))), [1, 1, 1]);
    await assert.rejects(add(1, 'other'), { code: 'COTERIE_E_CALL_INVALID', message: /other arguments/ });
    for (const [hours, answer] of [
      [23, 1],
      [2, 2],
    ] as const) {
      for (const id of c.ids) c.crash(id);
      await c.run(hours * 3_600_000);
      c.start();
      assert.equal(await add(2), answer);
    }
  });

  it('ends single calls by a timeout or a signal, and runs those around them', async () => {
    const client = c.use(lab, 3);
    c.partition([1, 2], [3]);
    await c.settled();
    const controller = new AbortController();
    const { signal } = controller;
    const first = client.add('n');
    const aborted = assert.rejects(client.withOptions({ signal }).add('n'), {
      code: 'COTERIE_E_CALL_ABORTED',
      cause: 'enough',
      mayHaveTakenEffect: false,
    });
    await assert.rejects(client.withOptions({ timeout: 500 }).add('n'), {
      code: 'COTERIE_E_CALL_TIMEOUT',
      message: /0.5 s/,
    });
    const last = client.add('n');
    controller.abort('enough');
    await aborted;
    await assert.rejects(client.withOptions({ signal }).get('n'), { code: 'COTERIE_E_CALL_ABORTED' });
    c.heal();
    assert.deepEqual([await first, await last, getEventListeners(signal, 'abort')], [1, 2, []]);
  });

  it('answers no linearizable query on a node that is cut off and does not know it', async () => {
    const client = c.use(lab, 3);
    await client.add('n');
    await c.run(100);
    c.partition([1, 2], [3]);
    const latest = client.withOptions({ linearizable: true }).get('n');
    assert.equal(await client.get('n'), 1);
    await c.use(lab, 1).add('n');
    c.heal();
    assert.equal(await latest, 2);
  });

  it('names clear as a reason for which a query has to wait', async () => {
    await run(({ counts }) => {
      for (let key = 0; key < 10_000; key++) counts.set(`${key}`, key);
    });
    const client = c.use(lab, 1, { failWhenBlocked: true });
    const cleared = run(({ counts }) => counts.clear());
    await assert.rejects(async () => {
      while ((await client.get('1')) !== undefined) await c.run(1);
    }, /a table is being cleared/);
    await cleared;
  });

  it('delivers more large answers than it keeps, also across a restart', async () => {
    const client = c.use(lab, 3);
    const answers = Array.from({ length: 40 }, () => client.fill(200_000));
    await answers[5];
    await restart(c, 3);
    for (const answer of await Promise.all(answers)) assert.equal(answer.length, 200_000);
  });
});
