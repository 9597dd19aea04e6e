import assert from 'node:assert/strict';
import { CsError } from '@coterie/contract';
import { ManualTime } from '@coterie/test-support/manual-time';
import type { CallOptions } from '../dist/client/calls.js';
import { clientOn, type EngineClient, type UseOptions } from '../dist/client/client.js';
import type { LinkListener } from '../dist/client/host.js';
import { NO_VALUE } from '../dist/handlers/query-job.js';
import { EventId, RequestId, success } from '../dist/wire/index.js';

const ENGINE = {
  name: 'desk',
  service: 2000,
  commands: ['put'],
  queries: ['size'],
  events: ['changed'],
  arity: {},
};

describe('A query of a client', () => {
  let time: ManualTime;
  let client: EngineClient;
  let requests: string[];
  let events: Map<number, (event: object) => void>;
  let failures: unknown[];
  let isShared: boolean;

  function start(options: UseOptions = {}): void {
    const link = {
      on: (id: number, _: unknown, listener: never) => events.set(id, listener),
      ask: (...args: unknown[]) =>
        time.timer(() => (args[3] as (error: number) => void)(CsError.OK)).start(0),
      send(id: number, _: unknown, request: { query?: number; events?: string[] }) {
        const name = Object.entries(RequestId).find(([, each]) => each === id)![0];
        requests.push(`${name} ${request?.query ?? request?.events ?? ''}`.trim());
      },
      close: () => undefined,
    };
    const reads = {
      resultOf: (line: string) => (line.includes('remote') ? NO_VALUE : 'from memory'),
      run: (...args: unknown[]) => (args[2] as () => void)(),
    };
    const host = Object.assign((time = new ManualTime()), {
      id: () => 'a',
      connect: ({ opened }: LinkListener) => time.timer(() => opened(link as never)).start(0),
      soon: (work: () => void) => time.timer(work).start(0),
      waiting: () => undefined,
      failed: (error: Error) => failures.push(Reflect.get(error, 'code')),
    });
    Object.defineProperty(host, 'reads', { get: () => (isShared ? reads : undefined) });
    client = clientOn(ENGINE, host as never, options);
  }

  /** Returns a list that receives the result, or the code of the error. */
  function call(name: string, options: CallOptions = {}, ...args: unknown[]): unknown[] {
    const result: unknown[] = [];
    client
      .withOptions(options)
      .call(name, ...args)
      .then(
        (value) => result.push(value),
        ({ code }) => result.push(code),
      );
    return result;
  }

  async function sent(milliseconds = 0): Promise<string[]> {
    time.advance(milliseconds);
    await new Promise(setImmediate);
    return requests.splice(0);
  }

  const answerQuery = (query: number): void =>
    events.get(EventId.result)!({ query, outcome: { kind: 'answered', answer: success('j1') } });

  beforeEach(() => {
    [requests, events, failures, isShared] = [[], new Map(), [], false];
    start();
  });

  it('waits for the earlier commands of that client, unless it is independent', async () => {
    call('put');
    const ordinary = call('size');
    call('size', { independent: true });
    assert.deepEqual((await sent()).sort(), ['calls', 'query 2']);
    events.get(EventId.answers)!({ firstCall: 1, lines: success() });
    assert.deepEqual(await sent(), ['query 1']);
    answerQuery(1);
    assert.deepEqual([await sent(), ordinary], [[], [1]]);
  });

  it('is read from memory at once only if it is inline, and nothing speaks against that', async () => {
    const inline = { inline: true, signal: new AbortController().signal };
    const withoutMemory = call('size', inline);
    isShared = true;
    const fast = call('size', inline);
    const others = [
      withoutMemory,
      call('size'),
      call('size', { ...inline, linearizable: true }),
      call('size', inline, 'remote'),
      call('put', inline),
      call('size', inline),
    ];
    const independent = call('size', { ...inline, independent: true });
    await sent();
    assert.deepEqual([fast, independent, others.flat()], [['from memory'], ['from memory'], []]);
  });

  it('is not read from memory with an aborted signal, with invalid arguments, or after the end', async () => {
    isShared = true;
    const results = [
      call('size', { inline: true, signal: AbortSignal.abort() }),
      call('size', { inline: true }, /x/),
    ];
    await client.close();
    results.push(call('size', { inline: true }));
    await sent();
    assert.deepEqual(results.flat(), [
      'COTERIE_E_CALL_ABORTED',
      'COTERIE_E_CALL_INVALID',
      'COTERIE_E_CLIENT_CLOSED',
    ]);
  });

  it('goes to the node after a new subscription, until the node has answered one', async () => {
    isShared = true;
    client.on('changed', () => undefined);
    const first = call('size', { inline: true });
    assert.deepEqual(await sent(), ['listen changed', 'query 1']);
    answerQuery(1);
    const second = call('size', { inline: true });
    assert.deepEqual([await sent(), first, second], [[], [1], ['from memory']]);
  });

  it('fails at its own timeout or with its signal, whatever other calls wait', async () => {
    const controller = new AbortController();
    await sent(1000);
    const results = [{}, { timeout: 10 }, { timeout: 20, signal: controller.signal }].map((options) =>
      call('size', options),
    );
    await sent(9);
    assert.deepEqual(failures, []);
    await sent(1);
    controller.abort();
    await sent();
    const codes = ['COTERIE_E_CALL_TIMEOUT', 'COTERIE_E_CALL_ABORTED'];
    assert.deepEqual([results.flat(), failures], [codes, codes]);
  });

  it('is refused with an option that would not have the intended effect', () => {
    const flags = ['linearizable', 'inline', 'independent', 'stale'].map((flag) => ({ [flag]: 'false' }));
    const others = [
      { linearisable: true },
      { timeout: 0 },
      { timeout: NaN },
      { timeout: 'soon' },
      { operator: ' ' },
    ];
    for (const options of [...flags, ...others])
      assert.throws(() => client.withOptions(options as never), { code: 'COTERIE_E_ARGUMENT' });
    assert.throws(() => client.withOptions({ timeout: NaN }), RangeError);
    assert.throws(() => client.withOptions({ auth: undefined as never }), TypeError);
    for (const options of [
      { linearizable: true },
      { timeout: -1 },
      { failWhenBlocked: 'no' },
      { callSites: 'no' },
    ])
      assert.throws(() => start(options as never), { code: 'COTERIE_E_ARGUMENT' });
  });

  it('takes its timeout from a numeric string, keeps it with other options, and drops it with null', async () => {
    start({ timeout: 20, failWhenBlocked: true, callSites: false });
    client = client.withOptions({ timeout: '10' as never, auth: { id: 'ada' } });
    const results = [{ operator: 'ada', idempotencyKey: 'a' }, { timeout: null }, { timeout: undefined }].map(
      (options) => call('size', options as never),
    );
    await sent(10);
    assert.equal(results.flat().length, 1);
    await sent(10);
    assert.equal(results.flat().length, 3);
  });
});
