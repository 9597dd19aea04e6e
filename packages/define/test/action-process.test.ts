import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { Readable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { inspect } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { CoterieError, CsError } from '@coterie/contract';
import { ServiceError } from '@coterie/contract/client';
import { until } from '@coterie/test-support';
import { TerminalError } from '../dist/definition/terminal-error.js';
import { readValue, writeValue } from '../dist/wire/values.js';
import { FrameParser, FrameWriter, frameOf } from '../dist/workers/actions/frames.js';
import { RemoteObjects } from '../dist/workers/services/remote-objects.js';
import { References } from '../dist/workers/services/references.js';

const copy = <T>(value: T): T => deserialize(serialize(value)) as T;

/** An object of the node as the child sees it, the node's side, and the errors that no call could throw. */
function seenByChild<T extends object>(object: T): [T, RemoteObjects, string[]] {
  const reports: string[] = [];
  const report = (what: unknown): void => void reports.push(String(what));
  const shared = { strayError: report };
  const node: RemoteObjects = new RemoteObjects({
    ...shared,
    send: (message) => setImmediate(() => child.receive(copy(message))),
  });
  const child = new RemoteObjects({
    ...shared,
    send: (message) => setImmediate(() => node.receive(copy(message))),
    user: () => ({ run: (work) => work(), fail: report }),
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

describe('a callback of an action', () => {
  const rows = [1, 2, 3];
  const seen: unknown[] = [];
  type Callback = (row: number) => unknown;
  const service = () =>
    seenByChild({
      filter: (keep: Callback) => rows.filter(keep),
      query: ({ where }: { where: Callback }) => rows.filter(where),
      map: (change: Callback) => rows.map(change),
      each: (visit: Callback) => rows.forEach(visit),
      eachOf: (keep: Callback, visit: Callback) => rows.filter(keep).forEach(visit),
      run: (work: Callback) => work(1),
      subscribe: (listener: Callback) => (listener(0), (): void => undefined),
      start: (work: Callback) => void (async () => seen.push(await work(1)))(),
      refuseIf: (isBad: Callback) => assert.ok(!isBad(1), 'refused'),
      total: async (priceOf: Callback) => Number(priceOf(1)),
      store: async (make: Callback) => JSON.stringify(make(1)),
      filterAtOnce: async (keep: Callback) => rows.filter(keep),
      filterLater: async (keep: Callback) => (await turn(rows)).filter(keep),
      filterAwaiting: async (keep: Callback) => {
        const verdicts = rows.map(keep);
        await turn();
        await turn();
        return (await Promise.all(verdicts)).flatMap((verdict, at) => (verdict ? [rows[at]] : []));
      },
      download: async (progress: Callback) => (progress(50), 'done'),
    })[0];
  const NOT_AWAITED = { code: 'COTERIE_E_SERVICE_VALUE', message: /add braces.*perProcess/ };
  const VALUES = [true, false, 0, '', null, new Date(0), {}, Object];

  beforeEach(() => void (seen.length = 0));

  it('fails a synchronous method that does not await its value', () => {
    for (const value of VALUES) {
      const callback = (): unknown => value;
      for (const method of ['filter', 'map', 'each', 'run', 'subscribe'] as const)
        assert.throws(() => service()[method](callback), NOT_AWAITED);
      assert.throws(() => service().query({ where: callback }), NOT_AWAITED);
    }
  });

  it('fails an async method that does not await its value', async () => {
    for (const value of VALUES)
      for (const method of ['filterAtOnce', 'filterLater', 'download'] as const)
        await assert.rejects(
          service()[method](() => value),
          NOT_AWAITED,
        );
  });

  it('fails each of the concurrent methods that share it, but no later method that awaits it', async () => {
    const port = service();
    const keep: Callback = (row) => row > 1;
    const inTurn = [port.filterAtOnce(keep), port.filterAtOnce(keep), port.filterLater(keep)];
    await Promise.all(inTurn.map((each) => assert.rejects(each, NOT_AWAITED)));
    assert.deepEqual(await port.filterAwaiting(keep), [2, 3]);
  });

  it('fails a method also with undefined, if it only reads a field or begins with its parameter', () => {
    type User = { deletedAt?: Date; left?: { at: Date } };
    const [users] = seenByChild({ find: (matches: (user: User) => unknown) => [{}, {}].filter(matches) });
    for (const source of [
      '(user) => user.deletedAt',
      'u=>u.left?.at',
      '({ deletedAt }) => deletedAt',
      '(user) => user.deletedAt || user.left',
      'function (user) {\n  return user.deletedAt;\n}',
      '(user) => { return user.deletedAt; }',
      '(user) => user.deletedAt && user.deletedAt < Date.now()',
      'u=>u.email?.endsWith("//example.org")',
      '({ email: address, roles = [] }) => address?.includes(roles[0])',
      '(user, at) =>\n  // Most users have neither.\n  (user.deletedAt ?? user.left) && at > 0',
      'function isGone(user) { /* or never */ return user.left?.at.getTime(); }',
      '{ where(user        )          { return user.left && user.left.at > 0; } }.where',
    ])
      assert.throws(() => users.find(runInNewContext(`(${source})`)), NOT_AWAITED, source);
    for (const source of [
      '() => {}',
      '() =>  undefined',
      '(user) => void user.deletedAt',
      '(user) => [].forEach(Object, user)',
      '(user) => { user.deletedAt; }',
      '() => { return undefined; }',
      '(() => {}).bind(null)',
      '(A) => Array.of(A).forEach(Object)',
      '(user, at, all, list = Array) => Array.of(user).forEach(list)',
      '(user) => { user.toString(); }',
      '(user) => { [user].forEach((each) => each.deletedAt); }',
    ])
      users.find(runInNewContext(`(${source})`));
  });

  it('names the mistake if the promise in place of its value makes the method throw', async () => {
    assert.throws(
      () => service().refuseIf(() => false),
      (error: Error) => /add braces/.test(error.message) && /refused/.test(String(error.cause)),
    );
    for (const method of ['total', 'store'] as const)
      await assert.rejects(
        service()[method](async () => 1),
        NAMES_OPTION,
      );
  });

  it('throws its own error from a method that has not awaited it, and from no later method', async () => {
    const port = service();
    let fails = true;
    const keep = (): void => assert.ok(!fails, 'broken');
    assert.throws(() => port.filter(keep), /broken/);
    await assert.rejects(port.filterLater(keep), /broken/);
    fails = false;
    port.each(keep);
  });

  it('does not run for the rows that a wrong answer has selected', () => {
    const visit: Callback = (row) => void seen.push(row);
    assert.throws(() => service().eachOf((row) => row > 2, visit), NOT_AWAITED);
    assert.deepEqual(seen, []);
  });

  it('has run when a synchronous method returns, if it has no result', () => {
    service().each((row) => void seen.push(row));
    service().subscribe((row) => {
      seen.push(row);
    });
    assert.deepEqual(seen, [1, 2, 3, 0]);
  });

  it('may have a result that the service awaits, also after the method has returned', async () => {
    assert.deepEqual(await service().filterAwaiting((row) => row > 1), [2, 3]);
    assert.deepEqual(await Promise.all(service().map(async (row) => row > 1)), [false, true, true]);
    service().start((row) => row > 0);
    await until(() => seen.length === 1);
    assert.deepEqual(seen, [true]);
  });

  it('fails a method that awaits one of its values twice, and ignores another', async () => {
    const [port] = seenByChild({
      async first(keep: Callback) {
        const [verdict] = rows.slice(1).map(keep);
        return [await verdict, await verdict];
      },
    });
    await assert.rejects(
      port.first(() => true),
      NOT_AWAITED,
    );
  });

  it('may report the progress of an async method, which does not wait for it', async () => {
    assert.equal(await service().download((percent) => void seen.push(percent)), 'done');
    assert.equal(await service().download(() => new Promise(() => undefined)), 'done');
    assert.deepEqual(seen, [50]);
  });

  for (const [what, listener, awaits, errors] of [
    ['a value that the service ignores', () => 1, false, /^CoterieError.*add braces/],
    ['a value that the service awaits', () => 1, true, /^$/],
    ['nothing', () => undefined, false, /^$/],
    ['a promise', async () => 1, false, /^$/],
    ['by throwing, which is logged once', () => assert.fail('broken'), false, /^[^,]*broken$/],
  ] as const)
    it(`is judged when a service calls it outside of a method, and it returns ${what}`, async () => {
      const real = { listener: (): unknown => undefined };
      const [port, , reports] = seenByChild(real);
      port.listener = listener;
      const result = real.listener();
      if (awaits) await result;
      for (let turns = 0; turns < 4; turns++) await turn();
      assert.match(reports.join(), errors);
    });
});

describe('a value between an action and a service in its node', () => {
  /** Whether the action sees a later change of the node's object, as it does through a proxy. */
  function isShared(object: { value: unknown }, inList = false): boolean {
    const seen = inList ? inChild([object])[0]! : inChild(object);
    object.value = 'changed';
    return seen.value === 'changed';
  }

  it('stays in the node if its only field is "value", but in a list only if that is a number', () => {
    const cases = [isShared({ value: 'a' }), isShared({ value: 1 }, true), isShared({ value: 'a' }, true)];
    assert.deepEqual(cases, [true, true, false]);
  });

  it('stays in the node if it has a method or a getter beside its data, and is copied otherwise', () => {
    const objects = [
      { value: 1, method() {} },
      {
        value: 1,
        get other() {
          return 2;
        },
      },
      { value: 1, other: 2 },
    ];
    assert.deepEqual(
      objects.map((each) => isShared(each)),
      [true, true, false],
    );
  });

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
        JSON.stringify(pass(runInNewContext('({ list: [{ at: new Date(0) }] })'))),
        '{"list":[{"at":"1970-01-01T00:00:00.000Z"}]}',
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
      const attached = { tag: Symbol('own'), socket: new Readable(), response: { price: new Money() } };
      const laden = pass(Object.assign(new (class Declined extends Error {})('no'), attached));
      assert.deepEqual([laden.message, laden.tag, laden.response.price.currency], ['no', undefined, 'EUR']);
      assert.equal(JSON.stringify(laden.response), '{"price":"250 EUR"}');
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

  it('is refused before the service runs if it is an instance of a class, or has a key of its own process', () => {
    const [list] = seenByChild<unknown[]>([]);
    for (const [value, message] of [
      [new Money(), /instance of Money/],
      [{ prices: new Map([[1, [new Money()]]]) }, /instance of Money/],
      [{ body: new Readable() }, /instance of Readable/],
      [new (class Rows extends Array {})(), /instance of Rows/],
      [new (class {})(), /anonymous class/],
      [Object.create({ limit: 1 }), /instance of Object/],
      [{ [Symbol('own')]: 1 }, /key Symbol\(own\)/],
    ] as const)
      assert.throws(() => list.push(value), { ...NAMES_OPTION, message });
    assert.equal(list.length, 0);
  });

  it('reaches the service as plain data if it is process.env', () => {
    const list: unknown[] = [];
    seenByChild(list)[0].push({ env: process.env });
    assert.deepEqual(list, [{ env: { ...process.env } }]);
  });

  it('reaches an action as a proxy if it is an instance, and as data if it is a subclass of a collection', () => {
    class Rows extends Array<number> {}
    assert.deepEqual(readValue(writeValue(inChild(Rows.of(1)))), [1]);
    const [money] = inChild(new Set([new Money()]));
    assert.deepEqual([money!.cents, money!.format(), inChild(new Money()).cents], [250, '250 EUR', 250]);
  });

  it('may be any result of a callback, which the service can hand back but not use', async () => {
    const [service] = seenByChild({
      run: async <T>(work: () => T) => await work(),
      use: async (work: () => object | Promise<object>, how: number) =>
        [JSON.stringify, Object.keys, (of: object) => 'a' in of, (of: object) => Object.assign(of, { a: 1 })][
          how
        ]!(await work()),
    });
    for (const value of [new Money(), new Readable(), new Response('text'), { [Symbol('own')]: 1 }]) {
      assert.equal(await service.run(() => value), value);
      assert.equal((await service.run(async () => ({ value, count: 1 }))).value, value);
      for (const how of [0, 1, 2, 3])
        await assert.rejects(
          service.use(() => value, how),
          NAMES_OPTION,
        );
    }
  });

  it('is the original again if it is an error that comes back, with the fields that the service has set', async () => {
    class Declined extends Error {
      readonly price = new Money();
    }
    const [service] = seenByChild({
      retry: (work: () => Promise<never>) =>
        work().catch((error: Error) =>
          Promise.reject(Object.assign(error, { attempts: 3, message: 'gave up' })),
        ),
    });
    const declined = new Declined('no');
    await assert.rejects(
      service.retry(() => Promise.reject(declined)),
      (error) => error === declined,
    );
    assert.deepEqual(
      [declined.message, Reflect.get(declined, 'attempts'), declined.price.cents],
      ['gave up', 3, 250],
    );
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
});
