import assert from 'node:assert/strict';
import {
  type CallHook,
  CallHooks,
  type CallOutcome,
  type Client,
  CsError,
  definePlugin,
  type EngineCall,
  extend,
  Request,
  ServiceEngine,
  struct,
  u32,
} from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { service, started } from './started-cluster.js';

let isDelivering = false;

const tally = defineEngine({
  name: 'tally',
  tables: { sums: table<number>() },
  expose: { calls: ['add'] },
  schemas: { add: true },
  commands: {
    add({ sums }, amount: number) {
      if (amount < 0) throw new RangeError('negative');
      return sums.set('all', (sums.get('all') ?? 0) + amount).get('all');
    },
    reset: ({ sums }) => sums.clear(),
  },
  queries: { sum: ({ sums }) => sums.get('all') ?? 0, secret: () => 'secret' },
});

const Result = struct({ error: u32 });

@ServiceEngine({ name: 'echo', service: 2000 })
class Echo {
  readonly handled: string[] = [];
  /** The answers that are held back. */
  readonly due: (() => void)[] = [];

  @Request(0, Result)
  ask({ error }: { error: number }, client: Client): void {
    this.handled.push('ask');
    this.due.push(() => {
      // As engines answer from their deliveries.
      isDelivering = true;
      client.respond(0, error as CsError);
      isDelivering = false;
    });
  }

  @Request(1, Result)
  wipe(_: unknown, client: Client): void {
    this.handled.push('wipe');
    client.respond(1, CsError.OK);
  }

  @Request(2, Result, { oneWay: true })
  shout(): void {
    this.handled.push('shout');
  }
}

function fail(): never {
  throw new Error('a bug in the hook');
}

describe('A call hook', () => {
  let c: SimulatedCluster;
  let seen: { node: number; call: EngineCall; outcome: CallOutcome; isDelivering: boolean }[];

  /** Starts a cluster whose nodes record all calls, and have these further hooks. */
  async function start(...hooks: readonly CallHook[]): Promise<void> {
    seen = [];
    const recorder = (node: number): CallHook => ({
      observe: (call) => (outcome) => seen.push({ node, call, outcome, isDelivering }),
    });
    c = await started({
      nodes: 3,
      plugins: (node) => [
        tally,
        { name: 'echo', plugin: definePlugin({ engines: [Echo] }) },
        service('audit', ...[...hooks, recorder(node)].map((useValue) => extend(CallHooks, { useValue }))),
      ],
    });
  }

  async function lines(): Promise<string[]> {
    await c.run(100);
    assert.deepEqual(
      seen.filter((each) => each.isDelivering),
      [],
    );
    return seen.map(({ node, call: { engine, method, user }, outcome: { status, error } }) =>
      [node, `${engine}.${method}`, user?.id, status, error].filter((word) => word !== undefined).join(' '),
    );
  }

  const refusing = (...methods: string[]): CallHook => ({
    check: ({ method }) => (methods.includes(method) ? 'not today' : undefined),
  });

  it("sees each command and query once, on its caller's node, with the user and the outcome", async () => {
    await start();
    await c
      .use(tally, 1)
      .withOptions({ auth: { id: 'ada' } })
      .add(2);
    await assert.rejects(c.use(tally, 2).add(-1), /negative/);
    await c.use(tally, 3).sum();
    assert.deepEqual(await lines(), [
      '1 tally.add ada ok',
      '2 tally.add failed COTERIE_E_CALL_FAILED',
      '3 tally.sum ok',
    ]);
  });

  it('sees a command once that waits for a new ring, with the whole duration', async () => {
    await start();
    const client = c.use(tally, 1);
    await client.add(1);
    c.crash(3);
    const began = c.now;
    assert.equal(await client.add(1), 2);
    const waited = c.now - began;
    assert.deepEqual(await lines(), ['1 tally.add ok', '1 tally.add ok']);
    assert.ok(waited > 900 && Math.abs(seen[1]!.outcome.durationMs - waited) < 20, `${waited} ms`);
  });

  it('sees the requests of a low-level engine, with their final outcomes', async () => {
    await start();
    const [client, echo] = [c.node(1).connect(2000), c.node(1).engine(Echo)];
    for (const error of [CsError.OK, CsError.EXIST, CsError.OK]) client.request(0, Result, { error });
    client.request(2, Result, { error: 0 });
    assert.deepEqual(await lines(), ['1 echo.shout sent']);
    c.node(1).process.input(() => echo.due.slice(0, 2).forEach((answer) => answer()));
    client.disconnect();
    assert.deepEqual((await lines()).slice(1), [
      '1 echo.ask ok',
      '1 echo.ask failed CS_ERR_EXIST',
      '1 echo.ask unknown',
    ]);
  });

  it('refuses a command or a query, which changes nothing, and the calls behind it continue', async () => {
    await start(refusing('reset', 'secret'));
    const client = c.use(tally, 1);
    const refused = { code: 'COTERIE_E_CALL_FORBIDDEN', message: /not today/ };
    const [, , sum] = await Promise.all([
      client.add(1),
      assert.rejects(client.reset(), refused),
      client.add(2),
    ]);
    assert.equal(sum, 3);
    await assert.rejects(client.secret(), refused);
    assert.deepEqual(await lines(), [
      '1 tally.add ok',
      '1 tally.reset refused not today',
      '1 tally.add ok',
      '1 tally.secret refused not today',
    ]);
  });

  it('refuses a request in its turn, and one without an answer by ending the connection', async () => {
    await start(refusing('wipe', 'shout'));
    const [client, echo] = [c.node(1).connect(2000), c.node(1).engine(Echo)];
    const answers: CsError[] = [];
    client.onFrame = ({ error }) => answers.push(error);
    for (const id of [0, 1]) client.request(id, Result, { error: CsError.OK });
    await c.run(100);
    assert.equal(answers.length, 0);
    c.node(1).process.input(echo.due[0]!);
    await c.run(100);
    assert.deepEqual(answers, [CsError.OK, CsError.ACCESS]);
    client.request(2, Result, { error: 0 });
    await c.run(100);
    assert.match(client.closed!, /refused its request shout: not today/);
    assert.deepEqual(echo.handled, ['ask']);
  });

  it('gets a copy of the arguments, which a hook that logs the whole call leaves out', async () => {
    const spoil = ({ args = [] }: EngineCall): void =>
      void Object.assign(Object(args[0]), { error: CsError.EXIST });
    await start({ observe: spoil, check: ({ args }) => (args?.[0] === 13 ? 'unlucky' : undefined) });
    const client = c.use(tally, 1).withOptions({ auth: { id: 'ada' }, idempotencyKey: 'a' });
    await assert.rejects(client.add(13), /unlucky/);
    c.node(1).connect(2000).request(0, Result, { error: CsError.OK });
    await c.run(100);
    c.node(1).process.input(c.node(1).engine(Echo).due[0]!);
    assert.deepEqual(await lines(), ['1 tally.add ada refused unlucky', '1 echo.ask ok']);
    assert.deepEqual(seen[1]!.call.args, [{ error: CsError.EXIST }]);
    assert.deepEqual(Object.keys(seen[0]!.call), ['engine', 'method', 'user', 'caller']);
  });

  const traceparent = (span: number): string => `00-${'a'.repeat(32)}-${String(span).padStart(16, '0')}-01`;

  it('gets the operator and the trace of each call, also across batches and a new ring', async () => {
    await start();
    const client = c.use(tally, 1);
    const contextOf = (n: number) =>
      n % 3 === 0 ? {} : { operator: `op${n}`, trace: { traceparent: traceparent(n), tracestate: `n=${n}` } };
    c.crash(3);
    const first = client.add(0);
    await c.run(10);
    const query = client.withOptions({ ...contextOf(1), independent: true }).call('sum', 1);
    const calls = Array.from({ length: 100 }, (_, n) =>
      client.withOptions(contextOf(n)).call('add', n, 'x'.repeat(500)),
    );
    await Promise.all([first, query, ...calls]);
    assert.equal((await lines()).length, 102);
    for (const {
      call: { args, operator, trace },
    } of seen)
      assert.deepEqual(
        { operator, trace },
        { operator: undefined, trace: undefined, ...contextOf(args![0] as number) },
      );
  });

  it('gets no invalid trace context, and the call succeeds', async () => {
    await start();
    const valid = traceparent(1);
    const invalid = [
      traceparent(0),
      valid.toUpperCase(),
      `${valid}-x`,
      `ff${valid.slice(2)}`,
      `${valid}\nroot`,
    ];
    const traces = [
      fail,
      ...invalid.map((text) => ({ traceparent: text })),
      { traceparent: valid, tracestate: 'a\nroot' },
    ];
    const client = c.use(tally, 1);
    await Promise.all(traces.map((trace) => client.withOptions({ trace }).add(1)));
    await lines();
    assert.deepEqual(
      seen.flatMap(({ call }) => call.operator ?? call.trace ?? []),
      [{ traceparent: valid }],
    );
  });

  it('is not needed for a call with a context', async () => {
    c = await started({ nodes: 1, plugins: [tally] });
    assert.equal(await c.use(tally).withOptions({ operator: 'ada' }).add(1), 1);
  });

  for (const [where, hook] of Object.entries<CallHook>({
    'at the beginning': { observe: fail },
    'at the end': { observe: () => fail },
    'in a promise': { observe: () => () => Promise.resolve().then(fail) },
  }))
    it(`that throws ${where} is logged, and changes neither the call nor the ring`, async () => {
      await start(hook);
      const { view } = c.node(1);
      assert.equal(await c.use(tally, 1).add(1), 1);
      assert.deepEqual(await lines(), ['1 tally.add ok']);
      assert.match(c.node(1).log.join('\n'), /a bug in the hook/);
      assert.equal(c.node(1).view, view);
    });

  const checks: Record<string, () => unknown> = {
    throws: fail,
    'returns false': () => false,
    'is async': () => Promise.resolve(),
  };
  for (const [what, check] of Object.entries(checks))
    it(`whose check ${what} admits nothing`, async () => {
      await start({ check: check as never });
      await assert.rejects(c.use(tally, 1).add(1), /a call hook of this node has failed/);
      assert.equal(c.stable, true);
    });
});
