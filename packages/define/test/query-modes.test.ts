import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { type CallHook, CallHooks, type Client, definePlugin, extend } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { ManualTime } from '@coterie/test-support/manual-time';
import type { SimulatedCluster } from '@coterie/testkit';
import type { CallOptions } from '../dist/client/calls.js';
import { clientOn } from '../dist/client/client.js';
import type { DefinedEngine } from '../dist/ring/engine.js';
import {
  EventId,
  Fence,
  FenceResult,
  QueryRequest,
  QueryResult,
  RequestId,
  Share,
  withIdentity,
} from '../dist/wire/index.js';
import { Control } from '../dist/workers/queries/control.js';
import { started } from './defined-engines.js';

const DISK_MS = 500;
const GET = 'j["get"]';

const notes = defineEngine({
  name: 'notes',
  tables: { notes: table<string>() },
  expose: { calls: ['get'] },
  commands: { put: ({ notes }, text: string) => void notes.set('a', text) },
  queries: { get: ({ notes }) => notes.get('a') },
});

/** A program that sends single requests, and describes the events that it receives. */
function programOn(c: SimulatedCluster) {
  const client = c.node(2).connect(notes.service);
  const events: string[] = [];
  client.onFrame = ({ id, body }) => {
    if (id === EventId.deferred) return void events.push('deferred');
    const event = (id === EventId.fenced ? FenceResult : QueryResult).decode(body, 0, body.byteLength);
    assert.ok(event.ok);
    if ('hasPassed' in event.value) return void events.push(event.value.hasPassed ? 'passed' : 'refused');
    const { outcome } = event.value;
    events.push(
      outcome.kind === 'answered' ? (/old|new/.exec(outcome.answer)?.[0] ?? 'other') : outcome.kind,
    );
  };
  return {
    events,
    query(more: Partial<QueryRequest> = {}) {
      client.request(RequestId.query, QueryRequest, { query: 1, call: GET, linearizable: false, ...more });
      return events;
    },
    fence(linearizable: boolean) {
      client.request(RequestId.fence, Fence, { fence: 1, linearizable });
      return events;
    },
  };
}

describe('A node with a write that is not safe yet', () => {
  async function slowly(c: SimulatedCluster, write: (text: string) => Promise<unknown>): Promise<void> {
    await write('old');
    for (const node of c.ids) c.disk(node).latency = DISK_MS;
    void write('new');
    await c.run(100);
  }

  /** Returns the events of each program before the write is safe, and afterwards. */
  async function eventsOf(c: SimulatedCluster, programs: string[][]): Promise<string[][]> {
    await c.run(100);
    const before = programs.map((events) => events.splice(0).join());
    await c.run(4 * DISK_MS);
    return programs.map((events, at) => [before[at]!, events.join()]);
  }

  it('lets a query wait for it, ignore it or be deferred, as the client has asked', async () => {
    const c = await started([notes]);
    await slowly(c, c.use(notes).put);
    const programs = [false, true].flatMap((linearizable) =>
      ([undefined, 'ignore', 'defer'] as const).map((onUnsafe) =>
        programOn(c).query({ linearizable, ...(onUnsafe && { onUnsafe }) }),
      ),
    );
    const [waits, defers] = [
      ['', 'new'],
      ['deferred', ''],
    ];
    assert.deepEqual(await eventsOf(c, programs), [waits, ['old', ''], defers, waits, waits, defers]);
  });

  it('lets a fence pass only once the write is safe', async () => {
    const c = await started([notes]);
    await slowly(c, c.use(notes).put);
    const programs = [false, true].map((linearizable) => programOn(c).fence(linearizable));
    assert.deepEqual(await eventsOf(c, programs), [
      ['', 'passed'],
      ['', 'passed'],
    ]);
  });
});

describe('A node that is cut off', () => {
  it('answers under its lease, but nothing linearizable, and nothing once it has lost quorum', async () => {
    const outcomes: string[] = [];
    const hook: CallHook = {
      observe:
        ({ method }) =>
        ({ status }) =>
          outcomes.push(`${method} ${status}`),
    };
    const audit = definePlugin({ provides: [extend(CallHooks, { useValue: hook })] });
    const c = await started([notes, { name: 'audit', plugin: audit }]);
    await c.use(notes).put('old');
    await c.run(100);
    c.partition([1, 3], [2]);
    await c.run(10);
    const ask = (linearizable: boolean): string[][] => [
      programOn(c).query({ linearizable }),
      programOn(c).fence(linearizable),
    ];
    const ordinary = ask(false);
    await c.run(20);
    const linearizable = ask(true);
    await c.run(10);
    assert.deepEqual(
      [ordinary, linearizable],
      [
        [['old'], ['passed']],
        [[], []],
      ],
    );
    await c.settled();
    const later = ask(false);
    await c.run(100);
    for (const events of [linearizable, later]) assert.deepEqual(events, [['unavailable'], ['refused']]);
    // The client repeats a query that was unavailable, so call hooks see only an answer.
    assert.deepEqual(outcomes, ['put ok', 'get ok']);
  });
});

describe('A node that was paused', () => {
  afterEach(() => mock.reset());

  it('gives an old answer only to a stale query, and no lease to a program that reads its memory', async () => {
    const c = await started([notes]);
    await c.use(notes).put('old');
    const publications = mock.method(Control.prototype, 'publish').mock;
    c.node(2).connect(notes.service).request(RequestId.share, Share, { channel: 'paused-node' });
    await c.run(100);
    const lease = publications.calls.at(-1)!.arguments[1]!;
    assert.ok(lease() > 0);
    c.node(2).process.pause(20_000);
    await c.run(10_000);
    await c.use(notes).put('new');
    assert.equal(lease(), 0);
    // A real node may read these requests before it learns of the new ring, but a simulated one never does.
    const engine = c.node(2).engine(notes.engine) as DefinedEngine;
    const toldOld: number[] = [];
    const dispatch = (_id: number, _codec: unknown, { query, outcome }: QueryResult): boolean =>
      JSON.stringify(outcome).includes('old') && toldOld.push(query) > 0;
    const client = { readOnly: false, dispatch } as unknown as Client;
    engine.query({ query: 1, call: GET, linearizable: false, onUnsafe: 'ignore' }, client);
    engine.query({ query: 2, call: GET, linearizable: false }, client);
    await c.run(15_000);
    assert.deepEqual(toldOld, [1]);
  });
});

describe('A program', () => {
  it('can ask for an end user only if it may write', async () => {
    const c = await started([notes], { nodes: 1 });
    await c.use(notes).put('old');
    const engine = c.node(1).engine(notes.engine) as DefinedEngine;
    const forUser = withIdentity('j{"id":"ada"}', GET);
    // The programs of a simulated cluster have all rights.
    const answersTo = async (call: string, readOnly: boolean): Promise<string[]> => {
      const answers: string[] = [];
      const dispatch = (_id: number, _codec: unknown, event: unknown): boolean =>
        answers.push(/old|cannot call for a user/.exec(JSON.stringify(event))![0]) > 0;
      const client = { readOnly, dispatch } as Client;
      engine.query({ query: 1, call, linearizable: false }, client);
      engine.watch({ kind: 'begin', watch: 1, call }, client);
      await c.run(100);
      return answers;
    };
    assert.deepEqual(
      [await answersTo(GET, true), await answersTo(forUser, false)].flat(),
      Array(4).fill('old'),
    );
    assert.deepEqual(await answersTo(forUser, true), Array(2).fill('cannot call for a user'));
  });
});

describe('The fast path for inline queries', () => {
  async function isTaken(options: CallOptions, hasCommand = false): Promise<boolean> {
    let isRead = false;
    const idle = (): undefined => undefined;
    const reads = { resultOf: () => (isRead = true) };
    const host = Object.assign(new ManualTime(), {
      reads,
      id: () => 'a',
      connect: idle,
      soon: idle,
      waiting: idle,
    });
    const engine = {
      name: 'desk',
      service: 2000,
      commands: ['put'],
      queries: ['size'],
      events: [],
      arity: {},
    };
    const client = clientOn(engine, host as never);
    const calls = [hasCommand && client.call('put'), client.withOptions(options).call('size')];
    await Promise.allSettled([...calls, client.close()]);
    return isRead;
  }

  it('is taken only by an inline query that is not linearizable', async () => {
    assert.equal(await isTaken({ inline: true }), true);
    assert.equal(await isTaken({ stale: true }), false);
    assert.equal(await isTaken({ inline: true, linearizable: true }), false);
  });

  it('is taken behind a pending command only by an independent query', async () => {
    assert.equal(await isTaken({ inline: true }, true), false);
    assert.equal(await isTaken({ inline: true, independent: true }, true), true);
  });
});
