import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import type { CallOptions } from '../dist/client/calls.js';
import { clientOn } from '../dist/client/client.js';
import { DefinedEngine } from '../dist/ring/engine.js';
import type { Query } from '../dist/ring/queries.js';
import { EventId, withIdentity, type QueryOutcome } from '../dist/wire/index.js';

describe('A node that receives', () => {
  /** Returns the consistency with which the engine queues the request. */
  function queued(method: 'query' | 'fence', request: object, usesTables = true): unknown[] {
    let added: Query | undefined;
    const engine = { replica: { usesTables }, queries: { add: (query: Query) => (added = query) } };
    Reflect.apply(DefinedEngine.prototype[method], engine, [
      { call: '["size"]', ...request },
      { readOnly: false },
    ]);
    return [added!.linearizable, added!.mode, added!.defer !== undefined];
  }

  for (const linearizable of [true, false]) {
    const kind = linearizable ? 'a linearizable' : 'an ordinary';

    it(`${kind} query lets it ignore unsafe writes, or defers it, only as the client has asked`, () => {
      assert.deepEqual(
        [undefined, 'ignore', 'defer'].map((onUnsafe) => queued('query', { linearizable, onUnsafe })),
        [
          [linearizable, undefined, false],
          [linearizable, 'stale', false],
          [linearizable, undefined, true],
        ],
      );
      assert.deepEqual(queued('query', { linearizable, onUnsafe: 'defer' }, false), [
        linearizable,
        undefined,
        false,
      ]);
    });

    it(`${kind} fence queues it as such`, () => {
      assert.deepEqual(queued('fence', { linearizable }), [linearizable, 'fence', false]);
    });
  }
});

describe('The client of a node', () => {
  const ANSWERED = { kind: 'answered', answer: 'v' } as const;
  let added: Query[];
  let events: unknown[][];

  function request(method: 'query' | 'fence', more: object, client: object = {}): void {
    [added, events] = [[], []];
    const queries = {
      add: (query: Query, usesTables: boolean) => added.push(query) && assert.ok(usesTables),
    };
    const dispatch = (id: number, _: unknown, event: object): unknown => events.push([id, event]);
    Reflect.apply(DefinedEngine.prototype[method], { replica: { usesTables: true }, queries, sender: {} }, [
      { query: 7, fence: 8, call: 'j["size"]', ...more },
      { readOnly: false, dispatch, ...client },
    ]);
  }

  it('learns that its fence has passed only if the node has answered it', () => {
    request('fence', {});
    for (const outcome of [ANSWERED, { kind: 'unavailable' }] as const) added[0]!.answer(outcome);
    assert.deepEqual(
      events,
      [true, false].map((hasPassed) => [EventId.fenced, { fence: 8, hasPassed }]),
    );
  });

  it('learns that its query was deferred, and each outcome, of which call hooks see only an answer', () => {
    const seen: unknown[] = [];
    const hooks = { query: () => undefined, queryAnswered: (...args: unknown[]) => seen.push(args) };
    const outcomes: QueryOutcome[] = [{ kind: 'unavailable' }, ANSWERED];
    for (const state of [undefined, hooks]) {
      request('query', { onUnsafe: 'defer' }, { state });
      added[0]!.defer!();
      for (const outcome of outcomes) added[0]!.answer(outcome);
      const results = outcomes.map((outcome) => [EventId.result, { query: 7, outcome }]);
      assert.deepEqual(events, [[EventId.deferred, { query: 7 }], ...results]);
    }
    assert.deepEqual(seen, [[7, 'v']]);
  });

  it('can ask for an end user only if it may write', () => {
    const call = withIdentity('j{"id":"ada"}', 'j["size"]');
    const isQueued = (more: object, readOnly: boolean): boolean => (
      request('query', more, { readOnly }),
      added.length > 0
    );
    assert.deepEqual(
      [isQueued({}, true), isQueued({ call }, false), isQueued({ call }, true)],
      [true, true, false],
    );
    assert.match(JSON.stringify(events), /"kind":"answered".*cannot call for a user/);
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
