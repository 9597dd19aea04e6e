import assert from 'node:assert/strict';
import { once } from 'node:events';
import { defineEngine, table, type ActionContext, type EngineClient } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { agreed, deployed, logged, started } from './defined-engines.js';

const tally = defineEngine({
  name: 'tally',
  tables: { sums: table<number>() },
  commands: { add: ({ sums }, key: string) => sums.set(key, (sums.get(key) ?? 0) + 1) },
});

const mail = defineEngine({
  name: 'mail',
  durable: true,
  tables: { sent: table<number>() },
  internal: { mark: ({ sent }, to: string) => sent.set(to, (sent.get(to) ?? 0) + 1) },
  actions: {
    async deliver({ call }, to: string) {
      // @ts-expect-error the arguments of an internal command are typed
      await call('mark', to.length);
      assert.fail('the simulator has run a real action');
    },
  },
  actionOptions: { deliver: { timeout: 20_000, concurrency: 2 } },
  commands: {
    send: ({ after }, to: string, ms = 0) => after(ms as number, 'deliver', to),
    fail({ after }) {
      // @ts-expect-error so are those of an action
      after(0, 'deliver', 7);
      throw new Error('no');
    },
    withdraw: ({ cancel }, timer: number) => cancel(timer),
  },
});

const hang = (): Promise<never> => new Promise(() => undefined);

describe('an action', function () {
  this.timeout(60_000);
  let c: SimulatedCluster;
  const attempts = (): number[] => c.actions.runs.map(({ attempt }) => attempt);
  const ids = (): Set<string> => new Set(c.actions.runs.map(({ id }) => id));
  const ran = async (count: number): Promise<void> =>
    assert.ok(await c.runUntil(() => c.actions.runs.length >= count));
  const failing = (): unknown => c.nodes[0]!.executive.database.get('stats.mail.data.failing_actions')?.value;
  beforeEach(async () => void (c = await started([mail, tally])));
  afterEach(() => assert.deepEqual(logged(c, /diverged|suspended|threw/), []));

  it('shares one connection to another engine, whatever object describes it and whoever closes it', async () => {
    c.actions.fake(mail, {
      async deliver({ use }, to: string) {
        await (use(tally).withOptions({}) as EngineClient<typeof tally>).close();
        for (let count = 0; count < 20; count++) await use({ ...tally }).add(to);
        await use(tally).add(to);
      },
    });
    await c.use(mail).send('a');
    await c.run(10_000);
    assert.deepEqual([(await agreed(c, tally)).sums.get('a'), attempts()], [21, [1]]);
    const engine = c.node(1).engine(tally.engine) as unknown as { dump(): { callers: number } };
    assert.equal(engine.dump().callers, 1);
  });

  it('runs once on one node, and calls internal commands and other engines', async () => {
    c.actions.fake(mail, {
      async deliver({ call, use, id }, to: string) {
        await call('mark', to);
        for (const _ of [1, 2]) await use(tally).withOptions({ idempotencyKey: id }).add(to);
      },
    });
    await Promise.all(c.ids.map((id) => c.use(mail, id).send(`${id}`)));
    await assert.rejects(c.use(mail).call('mark', 'x'), /internal/);
    await assert.rejects(c.use(mail).call('deliver', 'x'), { code: 'COTERIE_E_CALL_INVALID' });
    await c.run(60_000);
    const each = new Map(c.ids.map((id) => [`${id}`, 1]));
    assert.deepEqual(
      [(await agreed(c, mail)).sent, (await agreed(c, tally)).sums, attempts(), ids().size],
      [each, each, [1, 1, 1], 3],
    );
  });

  it('does not run for a command that throws, or after it was cancelled', async () => {
    const client = c.use(mail);
    await assert.rejects(client.fail(), /no/);
    assert.equal(await client.withdraw(await client.send('a', 1000)), true);
    await c.run(5000);
    assert.deepEqual(attempts(), []);
  });

  it('starts only when a majority has its command on disk', async () => {
    await c.use(mail).withdraw(0);
    for (const id of [2, 3]) c.disk(id).latency = 2000;
    const began = c.now;
    void c.use(mail).send('a');
    await ran(1);
    assert.ok(c.actions.runs[0]!.at - began >= 2000);
  });

  it('is repeated with backoff under one id, also after a power loss', async () => {
    c.actions.fake(mail, { deliver: ({ attempt }) => attempt < 6 && assert.fail('refused') });
    await c.use(mail).send('a');
    await ran(4);
    const times = c.actions.runs.map(({ at }) => at);
    [1000, 2000, 4000].forEach((ms, at) => {
      const pause = times[at + 1]! - times[at]!;
      assert.ok(pause >= 0.75 * ms && pause <= ms + 300, `${pause} for ${ms}`);
    });
    await c.run(2000);
    assert.equal(Number(failing()), 1);
    for (const id of c.ids) c.restart(id);
    await c.run(90_000);
    assert.deepEqual([attempts(), ids().size, Number(failing())], [[1, 2, 3, 4, 5, 6], 1, 0]);
  });

  it('is aborted at its timeout, and at most so many run in the cluster', async () => {
    const signals: AbortSignal[] = [];
    c.actions.fake(mail, { deliver: ({ signal }) => (signals.push(signal), once(signal, 'abort')) });
    await Promise.all(c.ids.map((id) => c.use(mail, id).send('a')));
    await c.run(19_000);
    assert.deepEqual(
      signals.map(({ aborted }) => aborted),
      [false, false],
    );
    await c.run(1500);
    assert.deepEqual(
      signals.map(({ aborted }) => aborted),
      [true, true, false],
    );
    assert.match(String(signals[0]!.reason), /within 20000 ms/);
  });

  const faults: Record<string, (node: number) => void> = {
    dies: (node) => c.crash(node),
    restarts: (node) => c.restart(node),
    leaves: (node) => c.leave(node),
    'is cut off': (node) =>
      c.partition(
        [node],
        c.ids.filter((id) => id !== node),
      ),
  };
  for (const [what, strike] of Object.entries(faults))
    it(`is taken over before its timeout when its node ${what}`, async () => {
      let first!: ActionContext;
      let overlapped = false;
      c.actions.fake(mail, {
        deliver: (context) =>
          context.attempt === 1 ? ((first = context), hang()) : (overlapped = !first.signal.aborted),
      });
      await c.use(mail).send('a');
      await ran(1);
      strike(c.actions.runs[0]!.node);
      await c.run(15_000);
      assert.deepEqual([attempts(), ids().size], [[1, 2], 1]);
      // A dead process aborts nothing.
      assert.equal(overlapped, what === 'dies' || what === 'restarts');
      c.heal();
      await c.run(60_000);
      assert.deepEqual(attempts(), [1, 2]);
    });

  it('continues while another node restarts', async () => {
    let finish!: () => void;
    c.actions.fake(mail, { deliver: () => new Promise<void>((resolve) => (finish = resolve)) });
    await c.use(mail).send('a');
    await ran(1);
    c.restart(c.actions.runs[0]!.node === 3 ? 2 : 3);
    await c.run(8000);
    finish();
    await c.run(60_000);
    assert.deepEqual(attempts(), [1]);
  });

  it('can be retried at once only while it fails, and can also be dropped while it waits', async () => {
    c.actions.fake(mail, { deliver: () => assert.fail('refused') });
    const client = c.use(mail, 2);
    const [timer, later] = [await client.send('a'), await client.send('b', 1e9)];
    await ran(5);
    await c.run(100);
    assert.deepEqual([await client.call('$retry', later), await client.call('$retry', timer)], [false, true]);
    await c.run(500);
    assert.deepEqual([await client.call('$drop', later), await client.call('$drop', timer)], [true, true]);
    await c.run(100_000);
    assert.deepEqual([attempts(), Number(failing())], [[1, 2, 3, 4, 5, 6], 0]);
  });

  it('waits for a node whose code has it', async () => {
    const earlier = defineEngine({ name: 'mail', durable: true, tables: { sent: table() }, commands: {} });
    const rollout = await deployed(mail);
    c = rollout.c;
    await c.use(mail).send('a', 30_000);
    await rollout.install(earlier);
    await c.run(40_000);
    assert.deepEqual(attempts(), []);
    await rollout.install(mail, [3]);
    assert.deepEqual(
      c.actions.runs.map(({ node }) => node),
      [3],
    );
  });
});

describe('a cron job', function () {
  this.timeout(60_000);
  const clock = defineEngine({
    name: 'clock',
    durable: true,
    tables: { ticks: table<true, number>() },
    internal: { tick: ({ ticks, now }) => ticks.set(now, true) },
    actions: { report: () => undefined },
    cron: { tick: '*/10 * * * * *', report: 'CRON_TZ=Asia/Kolkata */5 * * * * *' },
    commands: {},
  });
  const ticks = async (c: SimulatedCluster): Promise<number[]> =>
    [...(await agreed(c, clock)).ticks.keys()].map((time) => Math.floor(time / 10_000));

  it('runs once for each time without any call, also when a node dies, and once for all that a full stop has missed', async () => {
    const c = await started([clock]);
    await c.run(25_000);
    c.crash(1);
    await c.run(30_000);
    const before = await ticks(c);
    assert.ok(before.length >= 5);
    assert.deepEqual(
      before,
      before.map((_, at) => before[0]! + at),
    );
    for (const id of [2, 3]) c.crash(id);
    await c.run(3_600_000);
    c.start();
    const added = (await ticks(c)).length - before.length;
    assert.ok(added === 1 || added === 2, `${added}`);
  });

  it('skips a time while its action still runs', async () => {
    const c = await started([clock]);
    c.actions.fake(clock, { report: hang });
    await c.run(29_000);
    assert.equal(c.actions.runs.length, 1);
  });

  it('is refused with a schedule that is none, or a name that the engine lacks', () => {
    const define = (cron: object) => () =>
      defineEngine({ name: 'bad', tables: {}, commands: { a() {} }, cron });
    for (const a of ['61 * * * *', '0 0 30 2 *', 'CRON_TZ=Mars/Olympus * * * * *', '2030-01-01T00:00:00'])
      assert.throws(define({ a }), /the schedule of a/, a);
    assert.throws(define({ b: '* * * * *' }), /"cron" names b/);
  });
});
