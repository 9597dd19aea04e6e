import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { Readable } from 'node:stream';
import { inspect } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { CoterieError, CsError } from '@coterie/contract';
import { ServiceError } from '@coterie/contract/client';
import { until } from '@coterie/test-support';
import { TerminalError } from '../dist/definition/terminal-error.js';
import { readValue, writeValue } from '../dist/wire/values.js';
import { FrameParser, FrameWriter, frameOf } from '../dist/workers/actions/frames.js';
import { RemoteObjects } from '../dist/workers/services/remote-objects.js';
import { References } from '../dist/workers/services/references.js';

const copy = <T>(value: T): T => deserialize(serialize(value)) as T;

/** An object of the node as the child sees it, the node's side, and the warnings and stray errors of both. */
function seenByChild<T extends object>(object: T): [T, RemoteObjects, string[]] {
  const reports: string[] = [];
  const report = (what: unknown): void => void reports.push(String(what));
  const shared = { user: () => ({ run: <R>(work: () => R) => work(), warn: report }), strayError: report };
  const node: RemoteObjects = new RemoteObjects({
    ...shared,
    send: (message) => setImmediate(() => child.receive(copy(message))),
  });
  const child = new RemoteObjects({
    ...shared,
    send: (message) => setImmediate(() => node.receive(copy(message))),
    block: (operation) => copy(node.perform(copy(operation))),
  });
  return [child.unpack(copy(node.share(object))) as T, node, reports];
}

function inNode<T>(argument: T): T {
  let received!: T;
  seenByChild({ take: (value: T) => void (received = value) })[0].take(argument);
  return received;
}

function inChild<T>(result: T): T {
  return seenByChild({ give: () => result })[0].give();
}

const NAMES_OPTION = { code: 'COTERIE_E_SERVICE_VALUE', message: /perProcess/ };

describe('the frames between a node and its actions', () => {
  it('survive any cut of the stream', () => {
    const values = [{ kind: 'ping' }, new Map([[1n, 'x'.repeat(100)]]), undefined];
    const stream = Buffer.concat(values.map((value) => frameOf(value)));
    for (let size = 1; size <= stream.length; size++) {
      const parser = new FrameParser();
      const taken: unknown[] = [];
      for (let at = 0; at < stream.length; at += size)
        taken.push(...parser.take(stream.subarray(at, at + size)));
      assert.deepEqual(taken, values);
    }
  });

  it('contain up to 32 gathered values of one tick, and keep the order of all values', async () => {
    const frames: number[][] = [];
    const writer = new FrameWriter<number>((frame) =>
      frames.push([...new FrameParser<number>().take(frame)]),
    );
    writer.gather(0);
    writer.write(1);
    for (let value = 2; value < 36; value++) writer.gather(value);
    await new Promise((resolve) => process.nextTick(resolve));
    assert.deepEqual(
      [frames.map(({ length }) => length), frames.flat()],
      [[1, 1, 32, 2], [...Array(36).keys()]],
    );
  });

  it('are refused at once for an absurd length', () => {
    assert.throws(() => [...new FrameParser().take(Buffer.from('text of a stray write'))], /too large/);
  });
});

describe('an injected object in the process of an action', () => {
  class Account {
    #balance = 0;
    readonly counter = { value: 0 };

    add(amount: number): number {
      if (amount < 0) throw Object.assign(new RangeError('negative'), { code: 'E_NEGATIVE' });
      return (this.#balance += amount);
    }

    statement(): object {
      return { balance: this.#balance, days: [new Date(0)], bytes: Buffer.from('ab') };
    }

    async apply(change: (balance: number) => number): Promise<number> {
      return (this.#balance = await Promise.resolve(change(this.#balance)));
    }
  }

  it('keeps its state in the node, and its methods synchronous', () => {
    const real = new Account();
    const [account] = seenByChild(real);
    assert.deepEqual([account.add(2), real.add(3), account.add(4)], [2, 5, 9]);
    account.counter.value += 7;
    assert.equal(real.counter.value, 7);
    assert.deepEqual(account.statement(), real.statement());
    assert.throws(() => account.add(-1), { name: 'RangeError', message: 'negative', code: 'E_NEGATIVE' });
  });

  it('takes callbacks, and returns promises', async () => {
    const [account] = seenByChild(new Account());
    assert.equal(await account.apply((balance) => balance + 5), 5);
    await assert.rejects(
      account.apply(() => assert.fail('refused')),
      /refused/,
    );
  });

  it('does not wait for the callback of a process that has ended', async () => {
    let result: unknown;
    const [port, node] = seenByChild({ ask: (callback: () => unknown) => void (result = callback()) });
    port.ask(() => new Promise(() => undefined));
    node.close();
    await assert.rejects(result as Promise<unknown>, /has ended/);
  });
});

describe('a callback that a service calls during its method', () => {
  const rows = [1, 2, 3];
  const seen: unknown[] = [];
  type Callback = (row: number) => unknown;
  const service = () =>
    seenByChild({
      filter: (keep: Callback) => rows.filter(keep),
      query: ({ where }: { where: Callback }) => rows.filter(where),
      map: (change: Callback) => rows.map(change),
      each: (visit: Callback) => rows.forEach(visit),
      subscribe: (listener: Callback) => (listener(0), (): void => undefined),
      start: (work: Callback) => void (async () => seen.push(await work(1)))(),
      filterAtOnce: async (keep: Callback) => rows.filter(keep),
      filterLater: async (keep: Callback) => (await Promise.resolve(rows)).filter(keep),
      filterAwaiting: async (keep: Callback) => {
        const verdicts = rows.map(keep);
        await new Promise(setImmediate);
        return (await Promise.all(verdicts)).flatMap((verdict, at) => (verdict ? [rows[at]] : []));
      },
      download: async (progress: Callback) => (progress(50), 'done'),
    })[0];

  beforeEach(() => void (seen.length = 0));

  it('fails the call if a synchronous method needs its result', () => {
    for (const keep of [(row: number) => row > 1, (row: number) => row % 2, (): null => null]) {
      assert.throws(() => service().filter(keep), NAMES_OPTION);
      assert.throws(() => service().query({ where: keep }), NAMES_OPTION);
      assert.throws(() => service().map(keep), NAMES_OPTION);
    }
    assert.throws(() => service().each((row) => row > 1), NAMES_OPTION);
  });

  it('fails the call if an async method does not await it as a predicate', async () => {
    await assert.rejects(
      service().filterAtOnce((row) => row > 1),
      NAMES_OPTION,
    );
    await assert.rejects(
      service().filterLater((row) => row > 1),
      NAMES_OPTION,
    );
  });

  it('causes a warning if an async method ignores another result, which a listener may have by accident', async () => {
    const list = async (visit: Callback) => ((await Promise.resolve(rows)).forEach(visit), rows);
    for (const [result, warnings] of [
      [new Date(0), 3],
      [null, 3],
      [1, 3],
      [undefined, 0],
    ] as const) {
      const [port, , reports] = seenByChild({ list });
      assert.deepEqual(await port.list(() => result), rows);
      assert.equal(reports.filter((report) => report.includes('in place of its result')).length, warnings);
    }
  });

  it('has run when a synchronous method returns, if it has no result or is a listener', () => {
    service().each((row) => void seen.push(row));
    service().each((row) => seen.push(row));
    service().subscribe((row) => seen.push(row));
    assert.deepEqual(seen, [1, 2, 3, 1, 2, 3, 0]);
  });

  it('may have a result that the service awaits, also after the method has returned', async () => {
    assert.deepEqual(await service().filterAwaiting((row) => row > 1), [2, 3]);
    assert.deepEqual(await Promise.all(service().map(async (row) => row > 1)), [false, true, true]);
    service().start((row) => row > 0);
    await until(() => seen.length === 1);
    assert.deepEqual(seen, [true]);
  });

  it('may report the progress of an async method, which does not wait for it', async () => {
    assert.equal(await service().download((percent) => seen.push(percent)), 'done');
    assert.equal(await service().download(() => new Promise(() => undefined)), 'done');
    assert.deepEqual(seen, [50]);
  });
});

describe('a value between an action and a service in its node', () => {
  class Money {
    readonly #cents = 250;
    currency = 'EUR';

    get cents(): number {
      return this.#cents;
    }

    format(): string {
      return `${this.#cents} ${this.currency}`;
    }

    toJSON(): string {
      return this.format();
    }
  }

  for (const pass of [inNode, inChild]) {
    it(`is equal ${pass.name} if it is data`, () => {
      const cycle = new Map<string, unknown>();
      const url = new URL('https://example.test/a?b');
      for (const value of [
        [{ value: 'on' }, { value: { value: null } }],
        { url, in: new Map([[1n, new Set([url])]]) },
        { [Symbol.for('gt')]: Symbol.iterator },
        Object.assign([1], { 3: -0, count: 2 }),
        Object.assign(Object.create(null), { a: /b/g }),
        JSON.parse('{"__proto__": {"a": 1}}'),
        cycle.set('self', cycle),
      ])
        assert.deepEqual(pass(value), value);
      assert.equal(
        JSON.stringify(pass({ url, price: new Money() })),
        `{"url":"${url.href}","price":"250 EUR"}`,
      );
      assert.equal(pass(new Headers({ a: 'b' })).get('a'), 'b');
      assert.equal(String(pass(new URLSearchParams('a=b'))), 'a=b');
      assert.throws(() => pass([Symbol('own')]), NAMES_OPTION);
    });

    it(`keeps its class, fields and cause ${pass.name} if it is an error`, () => {
      for (const error of [
        new TerminalError('no', { cause: new RangeError('why') }),
        new CoterieError('COTERIE_E_ARGUMENT', 'no'),
        new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.TIMEOUT, 'no'),
        new DOMException('no', 'TimeoutError'),
        Object.assign(new AggregateError([new TypeError('one')]), { code: 23505 }),
      ]) {
        const passed = pass(error);
        assert.deepEqual(passed, error);
        assert.deepEqual([passed.cause, passed.stack], [error.cause, error.stack]);
      }
      const laden = pass(Object.assign(new Error('no'), { tag: Symbol('own'), socket: new Readable() }));
      assert.equal(laden.message, 'no');
      assert.throws(() => laden.tag, NAMES_OPTION);
    });

    it(`aborts ${pass.name} if it is a signal`, async () => {
      const controller = new AbortController();
      const { signal } = pass({ signal: controller.signal });
      const aborted = once(AbortSignal.any([signal]), 'abort');
      controller.abort(new TerminalError('enough'));
      await Promise.all([aborted, once(signal, 'abort')]);
      assert.throws(() => signal.throwIfAborted(), TerminalError);
      assert.equal(pass(AbortSignal.abort(7)).reason, 7);
    });
  }

  it('shows an abort to an action that does not yield, and the death of an action to the service', () => {
    const controller = new AbortController();
    let received!: AbortSignal;
    const [service, node] = seenByChild({
      swap: (own: AbortSignal) => ((received = own), controller.signal),
    });
    const signal = service.swap(new AbortController().signal);
    assert.equal(signal.aborted, false);
    controller.abort();
    assert.deepEqual([signal.aborted, received.aborted], [true, false]);
    node.close();
    assert.equal(received.aborted, true);
  });

  it('gives a service the fields of an instance, and an error for all else', () => {
    const money = inNode(new Money());
    assert.deepEqual(money, { currency: 'EUR' });
    for (const use of [() => money.cents, () => money.format(), () => inNode({ body: new Readable() })])
      assert.throws(use, NAMES_OPTION);
  });

  it('can be stored if it is a subclass of a collection, or an instance in a set', () => {
    class Rows extends Array<number> {}
    const stored = writeValue(inChild([Rows.of(1), new Set([new Money()])]));
    assert.deepEqual(readValue(stored), [[1], new Set([{ currency: 'EUR' }])]);
  });

  it('is the original again if it comes back unchanged', async () => {
    class Declined extends Error {}
    const [service, , reports] = seenByChild({
      run: async <T>(work: () => T) => await work(),
      convert: (money: Money) => Object.assign(money, { currency: 'USD' }),
    });
    for (const value of [new Money(), new Readable(), new Response('text')])
      assert.equal(await service.run(() => value), value);
    await assert.rejects(
      service.run(() => Promise.reject(new Declined())),
      Declined,
    );
    assert.deepEqual(reports, []);
    assert.equal(service.convert(new Money()).currency, 'USD');
  });

  it('can be enumerated, printed, stored and frozen if it is a proxy', () => {
    const rows = [inChild({ value: 'on' }), ...inChild([{ value: 1 }])];
    const expected = [{ value: 'on' }, { value: 1 }];
    assert.deepEqual(rows, expected);
    assert.equal(inspect(rows), inspect(expected));
    assert.deepEqual(readValue(writeValue(rows)), expected);
    assert.ok('value' in rows[0]!);
    assert.equal(JSON.stringify(rows.map(Object.freeze)), JSON.stringify(expected));
  });

  it('has the constructor Object if it is a proxy of a plain object, and otherwise that of the node', () => {
    class Client {
      static readonly version = 3;
    }
    assert.equal(seenByChild({ value: 'on' })[0].constructor, Object);
    assert.equal(seenByChild({ constructor: 'own' })[0].constructor, 'own');
    assert.equal(seenByChild(Object.create(null) as object)[0].constructor, undefined);
    assert.equal((seenByChild(new Client())[0].constructor as typeof Client).version, 3);
  });

  it('keeps its identity if it is a listener', () => {
    const [emitter] = seenByChild(new EventEmitter());
    const listener = (): void => undefined;
    assert.equal(emitter.on('news', listener).off('news', listener), emitter);
    assert.equal(emitter.listenerCount('news'), 0);
  });

  it('stays exported if its release crosses another export', () => {
    const references = new References(() => undefined);
    const release = { kind: 'released', id: references.export(Money), count: 1 } as const;
    references.export(Money);
    references.release(release);
    assert.equal(references.exported(release.id), Money);
    references.release(release);
    assert.equal(references.exported(release.id), undefined);
  });

  it('is reported if the service may have got less than the action has passed', async () => {
    const [list, , reports] = seenByChild<unknown[]>([2, 1]);
    assert.throws(() => list.sort(() => 0), NAMES_OPTION);
    await until(() => reports.splice(0).length > 0);
    list.push(new Money(), { [Symbol('own')]: 1 });
    assert.throws(() => list.find(() => false), NAMES_OPTION);
    list.find(() => assert.fail('ignored'));
    await until(() => reports.length === 4);
    assert.match(
      reports.join(),
      /Money arrives without its class.*Symbol\(own\).*gives it a promise.*ignored/,
    );
  });
});
