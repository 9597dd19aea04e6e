import assert from 'node:assert/strict';
import { once } from 'node:events';
import { CsError, struct, u32, type Codec } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';
import {
  CheckpointsClient,
  UnreadableEntry,
  mayHaveTakenEffect,
  type Change,
  type Notice,
  type Table,
  type TableOptions,
} from '@coterie/engine-checkpoints/client';
import * as wire from '@coterie/engine-checkpoints/messages';
import type { ClusterOptions, SimulatedCluster } from '@coterie/testkit';
import { Bridge } from './bridge.js';
import { Program, settled, started, tables, writeOf } from './program.js';

const { CheckpointsRequest, MAX_PIECE, MAX_VALUE, WriteFlag } = wire;

describe('the client of tables', function () {
  this.timeout(60_000);
  let c: SimulatedCluster;
  let bridge: Bridge;
  let client: CheckpointsClient;
  /** A program on node 2, and the id of table `t`. */
  let other: Program;
  let id: number;

  /** Starts a cluster with a client on node 1. */
  async function start(options: Partial<ClusterOptions> = {}): Promise<Table<string>> {
    c = await started({ nodes: 3, ...options });
    await settled(c);
    bridge = new Bridge(c, 1);
    client = await bridge.drive(CheckpointsClient.connect({ open: bridge.open }));
    const table = await open({ value: json<string>() });
    other = new Program(c, 2);
    id = await other.open('t');
    return table;
  }

  afterEach(() => client.close());

  const open = <T = Uint8Array>(options: TableOptions<T> = {}): Promise<Table<T>> =>
    bridge.drive(client.open('t', options));
  const put = async (key: string, value: string): Promise<void> =>
    assert.equal(typeof (await other.set(id, key, JSON.stringify(value))), 'number');
  const stored = (key: string): string =>
    Buffer.from(tables(c, 1).get(id)?.sections.get(key)?.value ?? []).toString();

  async function fails(write: Promise<unknown>): Promise<Error> {
    const failure = write.then(
      () => assert.fail('the write has succeeded'),
      (error: unknown) => error as Error,
    );
    return bridge.drive(failure);
  }

  /** Reads a watch in the background. `heard` waits for these lines, and for no others. */
  function follow(changes: AsyncIterable<Change<string> | Notice>): (...lines: string[]) => Promise<void> {
    const lines: string[] = [];
    void (async () => {
      for await (const change of changes) {
        if (change.kind === 'set')
          lines.push(`${change.key}=${change.value}${change.stale ? ' (stale)' : ''}`);
        else lines.push(change.kind === 'deleted' ? `${change.key} deleted` : change.kind);
      }
    })().catch((error: unknown) => lines.push(String(error)));
    return async (...expected) => {
      await bridge.until(() => lines.length >= expected.length);
      assert.deepEqual(lines.splice(0), expected);
    };
  }

  async function isolate(): Promise<void> {
    c.partition([1], [2, 3]);
    await c.settled();
  }

  it('makes a new table durable unless the program chooses memory, and keeps the kind of an existing one', async () => {
    await start();
    const isDurable = async (name: string, options: TableOptions<Uint8Array> = {}): Promise<boolean> => {
      await bridge.drive(client.open(name, options));
      return tables(c, 1).isDurable(Buffer.from(name));
    };
    assert.deepEqual([await isDurable('new'), await isDurable('new', { durable: false })], [true, true]);
    assert.deepEqual(
      [await isDurable('memory', { durable: false }), await isDurable('memory')],
      [false, false],
    );
    assert.equal(await isDurable('memory', { durable: true }), true);
  });

  /** Cuts node 1 off at a moment at which it applies a write that the others never get. */
  async function isolateWithDoomedWrite(key: string): Promise<void> {
    const local = new Program(c, 1);
    await local.open('t');
    for (let attempt = 0; attempt < 100; attempt++) {
      // It depends on where the token is.
      await c.run(attempt / 50);
      for (const to of [2, 3]) c.network.cutOneWay(1, to);
      const write = writeOf(id, key, '"doomed"', { flags: WriteFlag.soon });
      const answer = local.ask(CheckpointsRequest.write, wire.Write, write, wire.Version);
      if (await c.runUntil(() => answer.done, 5)) return isolate();
      c.heal();
      assert.ok(await c.runUntil(() => answer.done));
      await put(key, 'safe');
    }
    assert.fail('node 1 has never had the token in time');
  }

  describe('after a lost connection', () => {
    it('opens its tables again when its node has been apart', async () => {
      const table = await start();
      await bridge.drive(table.set('k', 'old'));
      await isolate();
      await put('k', 'new');
      c.heal();
      await settled(c);
      assert.equal((await bridge.drive(table.get('k')))?.value, 'new');
      await bridge.drive(table.set('k', 'newer'));
      assert.equal(await other.get(id, 'k'), '"newer"');
    });

    it('keeps a table with keepFor open, without a call', async () => {
      await start();
      const table = await bridge.drive(client.open('kept', { value: u32, keepFor: 3_600_000 }));
      await bridge.drive(table.set('k', 1));
      const opens = (): number => bridge.requests.filter((each) => each === CheckpointsRequest.open).length;
      const before = opens();
      bridge.cut();
      await bridge.until(() => opens() === before + 2);
      await c.run(100);
      const kept = [...tables(c, 2).entries()].find((entry) => 'name' in entry && entry.name === 'kept');
      assert.ok(kept && 'openBy' in kept);
      assert.deepEqual([kept.openBy.length, kept.until], [1, Infinity]);
    });

    it('does not open a table again that the program has closed', async () => {
      const table = await start();
      await bridge.drive(table.close());
      bridge.cut();
      await assert.rejects(bridge.drive(table.get('k')), { csError: CsError.BAD_HANDLE });
    });

    it('repeats the writes that it had not sent, and says that the other one may have taken effect', async () => {
      const table = await start();
      bridge.before = (request) => {
        if (request !== CheckpointsRequest.write) return;
        bridge.before = () => undefined;
        bridge.cut();
      };
      const sent = table.set('k', 'sent');
      // Writes behind a read are not pipelined with those before it.
      const queued = [table.get('k'), table.set('k', 'first'), table.set('k', 'second')];
      const error = await fails(sent);
      assert.deepEqual(
        [Reflect.get(error, 'code'), mayHaveTakenEffect(error)],
        ['COTERIE_E_CLIENT_LOST', true],
      );
      await bridge.drive(Promise.all(queued));
      assert.equal(stored('k'), '"second"');
      assert.equal(bridge.requests.filter((each) => each === CheckpointsRequest.write).length, 3);
    });

    it('repeats a long write that was cut before its last piece', async () => {
      const table = await start();
      let pieces = 0;
      bridge.before = (request) =>
        void (request === CheckpointsRequest.write && ++pieces === 2 && bridge.cut());
      const value = 'x'.repeat(2 * MAX_PIECE);
      await bridge.drive(table.set('k', value));
      assert.equal(stored('k'), JSON.stringify(value));
    });

    it('continues with a loop, and yields each entry once', async () => {
      const table = await start();
      for (const key of ['a', 'b', 'c']) await put(key, key.repeat(200_000));
      const keys: string[] = [];
      await bridge.drive(
        (async () => {
          for await (const [key] of table) if (keys.push(key) === 1) bridge.cut();
        })(),
      );
      assert.deepEqual(keys, ['a', 'b', 'c']);
    });

    it('resumes a watch with what has changed meanwhile', async () => {
      const table = await start();
      for (const key of ['same', 'changed', 'gone']) await put(key, 'old');
      const heard = follow(table.watch());
      await heard('same=old', 'changed=old', 'gone=old');
      await isolate();
      await put('changed', 'new');
      await put('added', 'new');
      await other.delete(id, 'gone');
      c.heal();
      await heard('changed=new', 'added=new', 'gone deleted');
      await put('later', 'new');
      await heard('later=new');
    });

    it('tells a watcher to start over if its table has ended meanwhile', async () => {
      const table = await start();
      await put('old', 'x');
      const [heard, plain] = [follow(table.watch({ notices: true })), follow(table.watch())];
      await heard('old=x', 'current');
      await plain('old=x');
      await isolate();
      await other.unlink('t');
      id = await other.open('t');
      await put('new', 'y');
      c.heal();
      await heard('stale', 'reset', 'new=y', 'current');
      await plain('new=y', 'old deleted');
    });
  });

  it('watches only the keys with a prefix, and refuses a prefix that is null or undefined', async () => {
    const table = await start();
    for (const key of ['acme/1', 'zeta/1']) await put(key, 'x');
    await follow(table.watch({ prefix: 'zeta/', notices: true }))('zeta/1=x', 'current');
    for (const options of [{}, { prefix: '' }]) await follow(table.watch(options))('acme/1=x', 'zeta/1=x');
    for (const prefix of [undefined, null])
      assert.throws(() => table.watch({ prefix } as never), {
        code: 'COTERIE_E_ARGUMENT',
        message: /omit "prefix"/,
      });
  });

  describe('in a minority', () => {
    it('makes readers wait, and tells watchers and stale readers that their data is stale', async () => {
      const table = await start();
      await put('k', 'old');
      const heard = follow(table.watch({ notices: true }));
      await heard('k=old', 'current');
      assert.deepEqual([(await bridge.drive(table.get('k')))?.stale, table.stale], [undefined, false]);
      await isolate();
      await heard('stale');
      assert.deepEqual(
        [(await bridge.drive(table.get('k', { stale: true })))?.stale, table.stale],
        [true, true],
      );
      await follow(table.watch({ notices: true }))('k=old (stale)', 'stale');
      const waiting = table.get('k');
      await put('k', 'new');
      c.heal();
      await heard('k=new', 'current');
      assert.equal((await bridge.drive(waiting))?.value, 'new');
      assert.deepEqual([(await bridge.drive(table.get('k')))?.stale, table.stale], [undefined, false]);
    });

    it('never returns a write from a fresh read that the cluster drops later', async () => {
      const table = await start();
      await put('k', 'safe');
      bridge.before = async (request) => {
        if (request !== CheckpointsRequest.read || bridge.requests.at(-2) !== CheckpointsRequest.catchUp)
          return;
        bridge.before = () => undefined;
        await isolateWithDoomedWrite('k');
      };
      const read = table.get('k', { fresh: true });
      await bridge.until(() => stored('k') === '"doomed"');
      await put('unrelated', 'x');
      c.heal();
      assert.equal((await bridge.drive(read))?.value, 'safe');
    });

    it('never reports a conflict with a write that the cluster drops later', async () => {
      await start();
      const programs = [new Program(c, 1), new Program(c, 1)];
      for (const program of programs) await program.open('t');
      // Node 1 applies both, and is cut off before it knows that the others have them.
      const [, second] = programs.map((program) =>
        program.ask(
          CheckpointsRequest.write,
          wire.Write,
          writeOf(id, 'k', '1', { ifVersion: 0 }),
          wire.Version,
        ),
      );
      assert.ok(await c.runUntil(() => stored('k') === '1'));
      await isolate();
      assert.ok(await c.runUntil(() => second!.done));
      assert.equal(second!.error, CsError.TRY_AGAIN);
    });
  });

  describe('refuses before it sends anything', () => {
    const text = json<unknown>({ type: 'string', maxLength: 3 });
    const cases: readonly (readonly [string, Codec<never> | undefined, unknown, RegExp])[] = [
      [
        'a string that is longer than its schema allows',
        text as Codec<never>,
        'four',
        /more than 3 characters/,
      ],
      ['NaN as JSON', json() as Codec<never>, { price: NaN }, /cannot hold NaN \(at "price"\)/],
      ['an object without a codec', undefined, { a: 1 }, /expected a Uint8Array/],
      ['-1 as a u32', u32 as Codec<never>, -1, /expected an integer from 0 to 4294967295, got -1/],
      ['a struct without a field', struct({ n: u32 }) as Codec<never>, {}, /n: expected an integer/],
    ];
    for (const [what, codec, value, message] of cases)
      it(what, async () => {
        await start();
        const table = await open<never>(codec && { value: codec });
        const error = await fails(table.set('k', value as never));
        assert.match(String(error), message);
        assert.equal(mayHaveTakenEffect(error), false);
        assert.ok(!bridge.requests.includes(CheckpointsRequest.write));
      });

    it('options that are no numbers', async () => {
      const table = await start();
      for (const options of [{ ttl: NaN }, { ifVersion: NaN }, { ifVersion: -1 }]) {
        const error = await fails(table.set('k', 'x', options));
        assert.deepEqual([error.name, mayHaveTakenEffect(error)], ['TypeError', false]);
      }
      await assert.rejects(open({ keepFor: NaN }), TypeError);
      assert.ok(!bridge.requests.includes(CheckpointsRequest.write));
    });

    it('a value that is too long, or for which there is no memory', async () => {
      await start({ config: { checkpoints: { memory: 1 } } });
      const table = await open();
      for (const [size, answer] of [
        [MAX_VALUE + 1, CsError.TOO_BIG],
        [2_000_000, CsError.NO_SPACE],
      ] as const) {
        const error = await fails(table.set('k', new Uint8Array(size)));
        assert.deepEqual([Reflect.get(error, 'csError'), mayHaveTakenEffect(error)], [answer, false]);
      }
      assert.ok(!bridge.requests.includes(CheckpointsRequest.write));
    });
  });

  describe('with an entry that it cannot decode', () => {
    async function spoil(): Promise<Table<string>> {
      const table = await start();
      await put('a', 'good');
      await other.set(id, 'b', 'not JSON');
      await put('c', 'good');
      return table;
    }

    it('reports the entry, and continues with the others in loops and watches', async () => {
      await spoil();
      const reported: string[] = [];
      const table = await open({ value: json<string>(), onUnreadable: ({ key }) => reported.push(key) });
      const keys: string[] = [];
      await bridge.drive(
        (async () => {
          for await (const [key] of table) keys.push(key);
        })(),
      );
      assert.deepEqual(keys, ['a', 'c']);
      await follow(table.watch())('a=good', 'c=good');
      assert.deepEqual(reported, ['b', 'b']);
    });

    it('warns by default, and lets the program repair the entry', async () => {
      const table = await spoil();
      const warned = once(process, 'warning');
      await follow(table.watch())('a=good', 'c=good');
      assert.match(String(await warned), /t: the value of "b": not JSON/);
      const error = await fails(table.get('b'));
      assert.ok(error instanceof UnreadableEntry);
      assert.equal(Buffer.from(error.bytes).toString(), 'not JSON');
      assert.ok(await bridge.drive(table.set('b', 'repaired', { ifVersion: error.version })));
    });
  });
});
