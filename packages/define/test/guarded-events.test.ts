import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { type CallHook, CallHooks, definePlugin, extend } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { MAX_UNREAD_EVENTS } from '../dist/client/admission.js';
import { Subscriptions } from '../dist/client/subscriptions.js';
import { Watches } from '../dist/ring/live/watches.js';
import type { Watcher } from '../dist/ring/queries.js';
import { forbidden } from '../dist/handlers/invocation.js';
import { Admitted, type WatchResult } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { clubOf, collect, FORBIDDEN, refuseBanned } from './club.js';
import { deployed, started } from './defined-engines.js';

describe('The events of an engine with a guard', () => {
  let guardRuns = 0;
  const club = clubOf((context, call) => (guardRuns++, refuseBanned(context, call)));
  const hook: CallHook = { check: ({ method }) => (/^(write|ban)$/.test(method) ? undefined : 'not listed') };
  const allowList = {
    name: 'list',
    plugin: definePlugin({ provides: [extend(CallHooks, { useValue: hook })] }),
  };
  let c: SimulatedCluster;

  beforeEach(async () => {
    c = await started([club, allowList], { nodes: 1 });
    await c.use(club).ban('eve');
  });
  afterEach(() => mock.reset());

  it('reach a program and an admitted user from the start, and never a refused user', async () => {
    const client = c.use(club);
    const heard = [client, ...['ann', 'eve'].map((id) => client.withOptions({ auth: { id } }))].map((view) =>
      collect(view.events('said')),
    );
    await client.write('first');
    await c.run(500);
    assert.deepEqual(heard, [['first'], ['first'], [FORBIDDEN]]);
  });

  it('end with a ban, before the events of its own command', async () => {
    const client = c.use(club);
    const ann = client.withOptions({ auth: { id: 'ann' } });
    const heard: unknown[] = [];
    const withoutCallback: unknown[] = [];
    mock.method(process, 'emitWarning', ({ code }: { code: string }) => withoutCallback.push(code));
    ann.on(
      'said',
      (text) => heard.push(text),
      (error) => heard.push(error.message),
    );
    ann.on('said', (text) => withoutCallback.push(text));
    const bob = collect(client.withOptions({ auth: { id: 'bob' } }).events('said'));
    for (const step of [() => client.write('first'), () => client.ban('ann', true, 'second')]) {
      await step();
      await c.run(500);
    }
    await client.ban('ann', false, 'third');
    await c.run(500);
    assert.deepEqual(
      [heard, withoutCallback],
      [
        ['first', 'banned'],
        ['first', FORBIDDEN],
      ],
    );
    assert.deepEqual(bob, ['first', 'second', 'third']);
  });

  it('keep their order while writes make the guard run again, and otherwise need no run of it', async () => {
    const client = c.use(club);
    const heard = collect(client.withOptions({ auth: { id: 'ann' } }).events('said'));
    const texts = Array.from({ length: 20 }, (_, at) => `${at}`);
    for (const text of texts) await client.ban('ann', false, text);
    await c.run(500);
    guardRuns = 0;
    await client.write('last');
    await c.run(500);
    assert.deepEqual([heard, guardRuns], [[...texts, 'last'], 0]);
  });

  it('no longer run the guard for a listener that was removed', async () => {
    const client = c.use(club);
    guardRuns = 0;
    const off = client.withOptions({ auth: { id: 'ann' } }).on('said', () => undefined);
    await c.run(500);
    off();
    await client.ban('ann');
    await c.run(500);
    assert.equal(guardRuns, 1);
  });

  it('do not reach a user who was banned while the connection was lost', async () => {
    const heard = collect(
      c
        .use(club)
        .withOptions({ auth: { id: 'ann' } })
        .events('said'),
    );
    await c.run(500);
    c.node(1).clients.forEach((client) => client.disconnect());
    const admin = c.use(club);
    await admin.ban('ann');
    while (heard.length === 0) await admin.write('secret');
    assert.deepEqual(heard, [FORBIDDEN]);
  });

  it("depend on the node's guard although the program's definition has none", async () => {
    const client = c.use(clubOf(undefined));
    const listen = (id: string): unknown[] => collect(client.withOptions({ auth: { id } }).events('said'));
    const heard = [collect(client.events('said')), listen('ann'), listen('eve')];
    await client.write('first');
    await c.run(500);
    heard.push(listen('bob'), listen('eve'));
    await client.ban('ann', true, 'second');
    await c.run(500);
    assert.deepEqual(heard, [
      ['first', 'second'],
      ['first', FORBIDDEN],
      [FORBIDDEN],
      ['second'],
      [FORBIDDEN],
    ]);
  });
});

describe("A listener whose program's definition has no guard", () => {
  it('asks its node only while the code of that node has a guard', async () => {
    const unguarded = clubOf(undefined);
    const { c, install } = await deployed(unguarded);
    const client = c.use(unguarded, 1);
    const listen = (id: string): unknown[] => collect(client.withOptions({ auth: { id } }).events('said'));
    const heard = [listen('ann'), listen('eve')];
    const watches = mock.method(Watches.prototype, 'set');
    const asked: boolean[] = [];
    try {
      for (const [at, code] of [unguarded, clubOf(refuseBanned), unguarded].entries()) {
        watches.mock.resetCalls();
        await install(code, [1]);
        await client.ban('eve', true, `${at}`);
        await c.run(500);
        asked.push(watches.mock.callCount() > 0);
      }
    } finally {
      mock.reset();
    }
    assert.deepEqual(heard, [
      ['0', '1', '2'],
      ['0', FORBIDDEN],
    ]);
    assert.deepEqual(asked, [false, true, false]);
  });
});

describe('A listener whose guard depends on the time', () => {
  it('ends within seconds of the end of its access, although nothing that the guard reads is written', async () => {
    let start: number | undefined;
    const club = clubOf(({ auth, now }) => {
      if (now > (start ??= now) + auth['paidMs']) throw new Error('the subscription has ended');
    });
    const c = await started([club], { nodes: 1 });
    const client = c.use(club);
    await client.write('start');
    // More users than one turn checks.
    const heard = Array.from({ length: 300 }, (_, at) => {
      const auth = { id: `${at}`, paidMs: at === 100 ? 3_600_000 : 15_000 };
      return collect(client.withOptions({ auth }).events('said'));
    });
    for (const text of ['paid', 'unpaid']) {
      await c.run(12_000);
      await client.write(text);
    }
    await c.run(500);
    assert.deepEqual(
      heard,
      heard.map((_, at) => ['paid', at === 100 ? 'unpaid' : FORBIDDEN]),
    );
  });
});

/** A simulated node runs a query at once, so these tests play the query thread themselves. */
describe('A listener whose guard runs in another thread', () => {
  const heard: unknown[] = [];
  let subscriptions: Subscriptions;
  let watches: Watches;
  let turn: () => void;
  let run: Watcher;
  let connection: { behind: boolean };

  function begin(): void {
    turn();
    run.began();
  }

  function admit(): void {
    run.read([['ann', 'ann\0']]);
    run.answer({ kind: 'answered', answer: Admitted.yes });
  }

  function write(key: string, text: string): void {
    watches.changed([key]);
    subscriptions.receive(writeValue(['said', text]));
  }

  beforeEach(() => {
    heard.length = 0;
    const timers: (() => void)[] = [];
    const Timers = { timer: (expire: () => void) => (timers.push(expire), { start: () => undefined }) };
    watches = new Watches({ Timers } as never, {
      isCurrent: () => true,
      isAdmission: () => true,
      ask: (_line, _linearizable, watcher) => void (run = watcher),
    });
    turn = timers[0]!;
    let receive: (result: WatchResult) => void;
    const dispatch = (_id: number, _codec: unknown, result: WatchResult): void => receive(result);
    const client = { behind: false, dispatch };
    connection = client;
    subscriptions = new Subscriptions();
    subscriptions.live.connected({
      on: (_id: number, _codec: unknown, handler: typeof receive) => (receive = handler),
      send: (_id: number, _codec: unknown, request: never) => watches.set(client as never, request),
    } as never);
    subscriptions.on(
      'said',
      { auth: { id: 'ann' }, filter: true, admission: 'listen', isGuarded: true },
      (text) => heard.push(text),
      (error) => heard.push(Reflect.get(error, 'code')),
    );
    begin();
    admit();
  });

  it('receives the events that each run has covered, although every run is outdated when it ends', () => {
    write('ann', '0');
    const counts = ['1', '2', '3'].map((text) => {
      begin();
      write('ann', text);
      admit();
      return heard.length;
    });
    // A run covers the events that had arrived when it was announced, and the first announcement precedes them all.
    assert.deepEqual(counts, [0, 2, 3]);
    begin();
    admit();
    write('bob', 'at once');
    assert.deepEqual(heard, ['0', '1', '2', '3', 'at once']);
  });

  it('receives no event that is older than a resync', () => {
    write('ann', 'old');
    subscriptions.resync();
    write('bob', 'new');
    begin();
    admit();
    assert.deepEqual(heard, ['new']);
  });

  it('ends with a ban while its connection is full, and so receives nothing when the ban is lifted', async () => {
    const earlier = run;
    connection.behind = true;
    write('ann', 'ban');
    begin();
    assert.notEqual(run, earlier);
    run.answer({ kind: 'answered', answer: forbidden('banned') });
    await Promise.resolve();
    assert.deepEqual(heard, [FORBIDDEN]);
  });

  it('fails if too many events wait', async () => {
    for (let count = 0; count <= MAX_UNREAD_EVENTS; count++) write('ann', 'text');
    await Promise.resolve();
    assert.deepEqual(heard, ['COTERIE_E_CLIENT_OVERFLOW']);
  });
});
