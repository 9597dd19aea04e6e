import assert from 'node:assert/strict';
import { BEHIND, CsError, value, type Peer } from '@coterie/contract';
import { Number32 } from './counter-engine.js';
import { FakeConnection } from './fake-connection.js';
import { frame, Setup } from './router-setup.js';

const MIB = 1024 * 1024;

describe('client router', () => {
  it('hands a request to the engine and its answer to the client', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    assert.equal(setup.request(handle, frame(0, 41)), 'taken');
    assert.deepEqual(setup.engine.asked, [41]);
    const [answer] = connection.frames;
    assert.deepEqual(
      { ...answer, body: answer?.body.readUInt32LE(0) },
      { kind: 'response', id: 0, size: 28, error: CsError.OK, body: 42 },
    );
  });

  it('gives an engine bytes that it may keep, unless the request is for zero copy', () => {
    const setup = new Setup();
    const { handle } = setup.connect();
    for (const id of [40, 41]) {
      const memory = frame(id, 0x04030201);
      setup.router.request(handle, new DataView(memory.buffer, memory.byteOffset, 20), 0, 20);
      memory.fill(0);
    }
    assert.deepEqual(setup.engine.kept, [Uint8Array.of(1, 2, 3, 4), Uint8Array.of(0, 0, 0, 0)]);
  });

  it('dispatches events with value and tail to one client or all', () => {
    const setup = new Setup();
    const one = setup.connect().connection;
    const two = setup.connect().connection;
    setup.clients.dispatch(9, Number32, { value: 7 }, Buffer.from('tail'));
    const [first] = setup.clients;
    assert.equal(first?.dispatch(10, Number32, { value: 8 }), true);
    for (const { frames } of [one, two]) {
      assert.equal(frames[0]?.kind, 'event');
      assert.equal(frames[0].id, 9);
      assert.equal(frames[0].size, 32);
      assert.equal(frames[0].body.subarray(4).toString(), 'tail');
    }
    assert.equal(one.frames.length, 2);
    assert.equal(two.frames.length, 1);
  });

  it('lets nobody in before the first synchronisation, nor to an engine that is not here', () => {
    const setup = new Setup();
    setup.state.open = false;
    assert.equal(refusal(setup.router.accept(1027, new FakeConnection())), CsError.TRY_AGAIN);
    setup.state.open = true;
    assert.equal(refusal(setup.router.accept(1028, new FakeConnection())), CsError.NOT_EXIST);
    assert.equal(setup.engine.connected.length, 0);
  });

  it('does not show the engine a client that dies during its handshake', () => {
    const setup = new Setup();
    const answer = setup.router.accept(1027, new FakeConnection());
    assert.ok('handle' in answer);
    setup.router.closed(answer.handle);
    assert.equal(setup.engine.connected.length, 0);
    assert.equal(setup.engine.gone.length, 0);
    assert.equal(setup.router.size, 0);
  });

  it('lets in root, its own user and those that uidgid names', () => {
    const setup = new Setup();
    const accept = (uid: number, gid: number) =>
      setup.router.accept(1027, new FakeConnection({ pid: 5, uid, gid }));
    for (const [uid, gid] of [
      [0, 5],
      [5, 0],
      [1000, 1000],
      [-1, -1],
    ] as const) {
      assert.ok('handle' in accept(uid, gid), `${uid}:${gid}`);
    }
    assert.equal(refusal(accept(1001, 1001)), CsError.ACCESS);
    for (const key of [
      'uidgid.uid.2001',
      'uidgid.config.uid.2002',
      'uidgid.gid.2003',
      'uidgid.config.gid.2004',
    ]) {
      const id = Number(key.slice(key.lastIndexOf('.') + 1));
      assert.equal(refusal(accept(id, id)), CsError.ACCESS);
      setup.database.set(key, value.u8(1));
      assert.ok('handle' in accept(id, id), key);
      setup.database.set(key, value.u8(0));
      assert.equal(refusal(accept(id, id)), CsError.ACCESS);
    }
  });

  it('lets users of `readers` read, and refuses all else until `uidgid` names them too', () => {
    const setup = new Setup();
    const peers = [
      { pid: 5, uid: 2001, gid: 7 },
      { pid: 5, uid: 7, gid: 2002 },
    ];
    setup.database.set('readers.uid.2001', value.u8(1));
    setup.database.set('readers.gid.2002', value.u8(1));
    for (const who of ['uid.2001', 'gid.2002'])
      setup.database.set(`readers.engines.counter.${who}`, value.u8(1));
    const ask = (peer: Peer) => {
      const { connection, handle } = setup.connect(peer);
      setup.engine.asked.length = 0;
      // A reader must not wait either: it would learn only later that it may not do this.
      setup.room = 0;
      for (const id of [0, 1, 2, 30]) assert.equal(setup.request(handle, frame(id, id)), 'taken');
      setup.room = Infinity;
      return [setup.engine.asked.slice(), connection.frames.map(({ error }) => error)];
    };
    for (const peer of peers)
      assert.deepEqual(ask(peer), [[0], [CsError.OK, CsError.ACCESS, CsError.ACCESS]]);
    assert.equal(setup.router.admission.refused.access, 6);
    assert.deepEqual(
      setup.log.lines.map(({ message }) => message),
      [2001, 7].map(
        (uid) =>
          `a program of user ${uid} was refused: it may only read (readers), and sent counter request 1 (add)`,
      ),
    );
    setup.database.set('uidgid.config.uid.2001', value.u8(1));
    setup.database.set('uidgid.config.gid.2002', value.u8(1));
    for (const peer of peers) {
      const { handle } = setup.connect(peer);
      setup.request(handle, frame(1, 9));
      assert.equal(setup.engine.asked.at(-1), 9);
    }
  });

  it('lets only an administrator get an essential request past a broken call hook', () => {
    const setup = new Setup();
    const essential: unknown[] = [];
    setup.router.monitor = { outage: undefined, begin: (_, call) => void essential.push(call.essential) };
    for (const [uid, id] of [
      [0, 40],
      [1000, 40],
      [2001, 40],
      [0, 1],
    ] as const)
      setup.request(setup.connect({ pid: 5, uid, gid: 0 }).handle, frame(id, 1));
    assert.deepEqual(essential, [true, true, undefined, undefined]);
  });

  it('leaves a program the rights with which it has connected', () => {
    const setup = new Setup();
    const peer = { pid: 5, uid: 2001, gid: 2001 };
    setup.database.set('readers.uid.2001', value.u8(1));
    setup.database.set('readers.engines.counter.uid.2001', value.u8(1));
    const reader = setup.connect(peer);
    setup.database.set('uidgid.uid.2001', value.u8(1));
    const other = setup.connect(peer);
    setup.database.delete('uidgid.uid.2001');
    for (const { handle } of [reader, other]) setup.request(handle, frame(1, handle));
    assert.deepEqual(setup.engine.asked, [other.handle]);
    assert.deepEqual(
      setup.engine.connected.map(({ readOnly }) => readOnly),
      [true, false],
    );
  });

  it('names a user that it keeps out once a minute, however often that knocks (P1)', () => {
    const setup = new Setup();
    const knock = (uid: number) =>
      assert.equal(
        refusal(setup.router.accept(1027, new FakeConnection({ pid: 5, uid, gid: uid }))),
        CsError.ACCESS,
      );
    for (let second = 0; second < 120; second++) {
      for (let i = 0; i < 1000; i++) knock(3001);
      setup.time.advance(1000);
    }
    assert.deepEqual(
      setup.log.lines.map(({ level }) => level),
      ['warn', 'warn'],
    );
    for (let uid = 4000; uid < 14_000; uid++) knock(uid);
    assert.ok(setup.log.lines.length < 300, `${setup.log.lines.length} lines about 10,000 users`);
    setup.time.advance(60_000);
    const before = setup.log.lines.length;
    knock(50_000);
    assert.match(setup.log.lines[before]!.message, /user 50000/);
    assert.equal(setup.router.admission.refused.access, 130_001);
    assert.equal(setup.router.size, 0);
  });

  it('lets in 64 connections of a user and 1,024 in all, and more when some have gone', () => {
    const setup = new Setup();
    const peer = { pid: 5, uid: 1000, gid: 1000 };
    const mine = Array.from({ length: 64 }, () => setup.connect(peer).handle);
    assert.equal(refusal(setup.router.accept(1027, new FakeConnection(peer))), CsError.NO_RESOURCES);
    // One whose user nobody tells, and all others of root, who is let in as long as there is room.
    setup.connect({ pid: 5, uid: -1, gid: -1 });
    for (let i = 65; i < 1024; i++) setup.connect({ pid: 5, uid: 0, gid: 0 });
    const other = { pid: 5, uid: 0, gid: 0 };
    assert.equal(refusal(setup.router.accept(1027, new FakeConnection(other))), CsError.NO_RESOURCES);
    setup.router.closed(mine[0] ?? 0);
    setup.connect(peer);
    assert.equal(setup.router.size, 1024);
  });

  it("reserves 32 connections for an administrator's diagnostic tools, and reports the refusals", () => {
    const setup = new Setup();
    const admits = (uid: number, diagnostic: boolean): boolean =>
      'handle' in
      setup.router.accept(1027, Object.assign(new FakeConnection({ pid: 5, uid, gid: 0 }), { diagnostic }));
    while (admits(1000, false));
    assert.ok(admits(1000, true), "the daemon's own user");
    while (admits(0, false));
    assert.ok(!admits(2000, true));
    while (admits(0, true));
    assert.equal(setup.router.size, 1024 + 32);
    assert.deepEqual(Object.fromEntries(setup.counters.entries()), {
      'stats.ipc.limit.user_connections.refusals': { value: 1 },
      'stats.ipc.limit.connections.refusals': { value: 3 },
    });
  });

  it('answers bad requests with INVALID_PARAM and keeps the connection', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    const bad = [
      ...[-1, -2, -3, 4, 255, 65535, 0x7fffffff, -0x80000000].map((id) => frame(id, 0)),
      ...[0, -1, 19, 21, 0x7fffffff].map((size) => frame(0, 0, size)),
      frame(0, 0, 16).subarray(0, 16),
      Buffer.alloc(3),
    ];
    for (const bytes of bad) assert.equal(setup.request(handle, bytes), 'taken');
    assert.deepEqual(
      connection.frames.map(({ error }) => error),
      bad.map(() => CsError.INVALID_PARAM),
    );
    assert.equal(setup.request(handle, frame(0, 1)), 'taken');
    assert.deepEqual(setup.engine.asked, [1]);
    assert.equal(connection.closedFor, undefined);
  });

  it('never answers what waits for no answer', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    setup.request(handle, frame(2, 0, 17).subarray(0, 17));
    setup.request(handle, frame(2, 13));
    assert.equal(connection.frames.length, 0);
    assert.equal(setup.failures.value, 1);
    assert.deepEqual(setup.suspected, []);
  });

  it('answers once for an engine that throws', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    setup.request(handle, frame(3, 0));
    setup.request(handle, frame(3, 1));
    assert.deepEqual(
      connection.frames.map(({ error }) => error),
      [CsError.LIBRARY, CsError.OK],
    );
  });

  it('answers for an asynchronous handler that throws, too', async () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    setup.request(handle, frame(20, 0));
    setup.request(handle, frame(2, 0));
    await new Promise((resolve) => setImmediate(resolve));
    setup.request(handle, frame(20, 1));
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(
      connection.frames.map(({ error }) => error),
      [CsError.LIBRARY, CsError.OK],
    );
    assert.equal(setup.failures.value, 2);
  });

  it('slows a client down that does not read what it is sent, and never stops it', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    const [small, large] = [frame(2, 1000), frame(2, 1_000_000)];
    for (let i = 0; i < 100; i++) assert.equal(setup.request(handle, large), 'taken', 'it reads');
    connection.behind = true;
    for (const bytes of [small, large]) {
      const began = setup.time.now();
      const before = setup.engine.sent;
      for (let taken = 0; taken < 50; taken++) {
        while (setup.request(handle, bytes) === 'busy') {
          const { length } = connection.pauses;
          assert.equal(connection.pauses.at(-1), true);
          setup.router.resume();
          assert.equal(connection.pauses.length, length, 'room is not what it waits for');
          setup.time.advance(200);
          assert.equal(connection.pauses.at(-1), false);
        }
      }
      const rate = (setup.engine.sent - before) / (setup.time.now() - began);
      assert.ok(bytes === small ? rate > 0 : rate < 10_000, `${rate} bytes a millisecond`);
    }
    assert.equal(setup.request(handle, frame(0, 6)), 'taken');
    assert.equal(setup.request(handle, large), 'busy');
    connection.behind = false;
    setup.router.caughtUp(handle);
    setup.router.caughtUp(handle);
    assert.deepEqual(connection.pauses.slice(-2), [true, false]);
    assert.equal(setup.request(handle, large), 'taken');
  });

  it('does not slow a client down that reads as much as it sends, whatever waits for it', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    const bytes = 1_000_000;
    connection.behind = true;
    setup.clients.dispatch(9, Number32, { value: 7 }, Buffer.alloc(5 * bytes));
    connection.unread = 5 * bytes;
    assert.equal(setup.request(handle, frame(2, bytes)), 'taken');
    assert.equal(setup.request(handle, frame(2, bytes)), 'busy', 'it reads nothing');
    setup.time.advance(200);
    for (let i = 0; i < 100; i++) {
      setup.clients.dispatch(9, Number32, { value: 7 }, Buffer.alloc(bytes));
      assert.equal(setup.request(handle, frame(2, bytes)), 'taken');
    }
  });

  it('lets an engine say which of the requests that are answered wait for their turn', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    connection.behind = true;
    assert.equal(setup.request(handle, frame(30, 1_000_000)), 'taken');
    assert.equal(setup.request(handle, frame(30, 1_000_000)), 'busy');
    assert.equal(setup.request(handle, frame(30, 100)), 'taken');
  });

  it('takes what a client waits for that does not read meanwhile', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    connection.behind = true;
    assert.equal(setup.request(handle, frame(1, 4)), 'taken');
    setup.room = 0;
    assert.equal(setup.request(handle, frame(1, 5)), 'busy');
    setup.room = 10_000;
    setup.router.resume();
    assert.deepEqual(connection.pauses, [true, false]);
    assert.equal(setup.request(handle, frame(1, 5)), 'taken');
  });

  it('takes what stands ahead of a request that such a client waits for', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    const queue = (bytes: Buffer) =>
      setup.router.queued(handle, new DataView(bytes.buffer, bytes.byteOffset), 0);
    connection.behind = true;
    assert.equal(setup.request(handle, frame(2, 1_000_000)), 'taken');
    assert.equal(setup.request(handle, frame(2, 1)), 'busy');
    queue(frame(2, 2));
    assert.deepEqual(connection.pauses, [true], 'nothing that it waits for');
    queue(frame(1, 3));
    assert.deepEqual(connection.pauses, [true, false]);
    for (const bytes of [frame(2, 1), frame(2, 2), frame(1, 3)])
      assert.equal(setup.request(handle, bytes), 'taken');
    assert.equal(setup.request(handle, frame(2, 4)), 'busy', 'it has its answer, and may read');
  });

  it('holds requests that need room during synchronisation, and runs the others', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    setup.state.synchronising = true;
    assert.equal(setup.request(handle, frame(1, 5)), 'busy');
    assert.equal(setup.request(handle, frame(0, 6)), 'taken');
    setup.router.resume();
    assert.deepEqual(connection.pauses, [true]);
    setup.state.synchronising = false;
    setup.router.resume();
    setup.router.resume();
    assert.deepEqual(connection.pauses, [true, false]);
    assert.equal(setup.request(handle, frame(1, 5)), 'taken');
    assert.deepEqual(setup.engine.asked, [6, 5]);
  });

  it('lets those who wait for room continue in turn', () => {
    const setup = new Setup();
    const waiting = [setup.connect(), setup.connect(), setup.connect()];
    setup.room = 0;
    for (const { handle } of waiting) assert.equal(setup.request(handle, frame(1, 0)), 'busy');
    setup.router.closed(waiting[1]?.handle ?? 0);
    setup.room = 10_000;
    const order: number[] = [];
    waiting.forEach(({ connection }, index) => {
      connection.pause = (paused) => {
        if (!paused) order.push(index);
      };
    });
    setup.router.resume();
    assert.deepEqual(order, [0, 2]);
  });

  it('counts connections that have ended by the reason', () => {
    const setup = new Setup();
    const [left, behind, closed] = [setup.connect(), setup.connect(), setup.connect()];
    assert.deepEqual(setup.router.observed(), [{ name: 'counter', clients: 3, serving: true }]);
    setup.router.closed(left.handle);
    behind.connection.space = 0;
    setup.clients.dispatch(9, Number32, { value: 7 });
    setup.router.closeAll('the test ends');
    assert.ok(closed.connection.closedFor);
    assert.deepEqual(setup.router.disconnected, { left: 1, behind: 1, closed: 1 });
    setup.participation.suspended = 'a test';
    assert.deepEqual(setup.router.observed(), [{ name: 'counter', clients: 0, serving: false }]);
  });

  it('disconnects a client that does not read', () => {
    const setup = new Setup();
    const slow = setup.connect();
    const quick = setup.connect();
    slow.connection.space = 2;
    for (let i = 0; i < 5; i++) setup.clients.dispatch(1, Number32, { value: i });
    assert.match(slow.connection.closedFor ?? '', /does not read/);
    assert.equal(quick.connection.frames.length, 5);
    assert.equal(setup.engine.gone.length, 1);
    assert.equal(setup.clients.size, 1);
    setup.router.closed(slow.handle);
    assert.equal(setup.engine.gone.length, 1);
  });

  it('warns of every connection that it ends, with the reason, unless the daemon is leaving', () => {
    const setup = new Setup();
    const [left, deaf, , oversized] = [setup.connect(), setup.connect(), setup.connect(), setup.connect()];
    setup.connect();
    const [, toDeaf, unwanted, toOversized] = setup.engine.connected;
    setup.router.closed(left.handle);
    deaf.connection.unread = 64 * MIB;
    toDeaf!.dispatch(9, Number32, { value: 7 });
    unwanted!.close('the engine says so');
    oversized.connection.space = 0;
    toOversized!.dispatch(9, Number32, { value: 7 }, new Uint8Array(2 * MIB));
    setup.router.closeAll('the daemon is leaving');
    assert.deepEqual(
      setup.log.lines.map(({ level, message }) => `${level} ${message}`),
      [
        'warn client disconnected: it does not read: 64 MiB are waiting for it',
        'warn client disconnected: the engine says so',
        'warn client disconnected: its engine has a frame of 2097180 bytes for it, which is too long',
        'info client disconnected: the daemon is leaving',
      ],
    );
  });

  describe('with a blocking program that is behind', () => {
    const [first, continued] = [frame(30, 1_000_000), frame(30, 100)];
    let setup: Setup;
    beforeEach(() => (setup = new Setup()));

    /** A program whose events are counted and not kept. */
    function program() {
      const { connection, handle } = setup.connect();
      const client = setup.engine.connected.at(-1)!;
      connection.blocking = true;
      const change = (bytes: number): void => {
        connection.unread += bytes;
        connection.behind = connection.unread >= BEHIND;
      };
      return {
        connection,
        gets(mebibytes: number): void {
          const tail = new Uint8Array(MIB - 28);
          for (let i = 0; i < mebibytes && client.dispatch(9, Number32, { value: 7 }, tail); i++) change(MIB);
          connection.frames.length = 0;
        },
        reads: (mebibytes: number): void => change(-mebibytes * MIB),
        sends(bytes: Buffer): number | undefined {
          assert.equal(setup.request(handle, bytes), 'taken');
          return connection.frames.pop()?.error;
        },
      };
    }

    it('answers TRY_AGAIN instead of holding its call, until it has caught up or its turn has come', () => {
      const one = program();
      one.gets(10);
      assert.deepEqual([first, continued, first].map(one.sends), [CsError.OK, CsError.OK, CsError.TRY_AGAIN]);
      one.reads(1);
      assert.equal(one.sends(first), CsError.TRY_AGAIN);
      setup.time.advance(200);
      // The second message is as much as it has read.
      assert.deepEqual([first, first, first].map(one.sends), [CsError.OK, CsError.OK, CsError.TRY_AGAIN]);
      one.reads(9);
      assert.equal(one.sends(first), CsError.OK);
    });

    it('does not slow it down if it reads between its messages, however little', () => {
      const one = program();
      for (let i = 0; i < 30; i++) {
        one.gets(5);
        one.reads(1);
        assert.deepEqual([first, continued].map(one.sends), [CsError.OK, CsError.OK]);
      }
      assert.equal(one.connection.closedFor, undefined);
    });

    it('keeps what arrives while it sends one message, and then 64 MiB more', () => {
      const one = program();
      one.sends(first);
      for (let i = 0; i < 20; i++) {
        one.gets(5);
        one.sends(continued);
      }
      one.gets(63);
      assert.equal(one.connection.closedFor, undefined);
      one.gets(2);
      assert.equal(one.connection.closedFor, 'it does not read: 164 MiB are waiting for it');
    });

    it('disconnects it if it sends message after message and never reads', () => {
      const one = program();
      for (let i = 0; i < 100 && one.connection.closedFor === undefined; i++) {
        one.sends(first);
        one.gets(1);
        setup.time.advance(200);
      }
      assert.match(one.connection.closedFor ?? '', /^it does not read: 8\d MiB/);
    });

    it('evicts the program with the most unread bytes when all together exceed the reserve', () => {
      const [large, small, recovered] = [program(), program(), program()];
      const grow = (one: typeof large, mebibytes: number): void => {
        for (let i = 0; i < mebibytes; i += 50) {
          one.gets(51);
          one.reads(1);
        }
      };
      grow(recovered, 200);
      recovered.reads(200);
      grow(large, 900);
      grow(small, 100);
      assert.deepEqual(setup.log.lines, []);
      grow(small, 50);
      assert.match(large.connection.closedFor ?? '', /^it reads too slowly: 900 MiB .* reserve of 1024 MiB$/);
      assert.deepEqual([small.connection.closedFor, recovered.connection.closedFor], [undefined, undefined]);
    }).timeout(30_000);

    it('bounds the unread bytes of many programs in total, although each is within its own limit', () => {
      const all = Array.from({ length: 18 }, program);
      for (const one of all) one.gets(60);
      const closed = all.flatMap(({ connection }) => connection.closedFor ?? []);
      assert.equal(closed.length, 1);
      assert.match(closed[0]!, /^it reads too slowly: 60 MiB .* reserve of 1024 MiB$/);
    }).timeout(30_000);
  });

  it('sends nothing to a client that is gone', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect();
    setup.router.closed(handle);
    const [client] = setup.engine.gone;
    client?.respond(0, CsError.OK);
    assert.equal(client?.dispatch(0, Number32, { value: 1 }), false);
    assert.equal(connection.frames.length, 0);
    assert.equal(setup.request(handle, frame(0, 1)), 'taken');
    assert.deepEqual(setup.engine.asked, []);
  });
});

describe('connections in the database', () => {
  const prefix = 'stats.ipcs.service1027.5.0x1.';
  const of = (setup: Setup) =>
    Object.fromEntries(
      setup.keys
        .keys('stats.ipcs.')
        .map((key) => [key.slice(prefix.length), Number(setup.keys.get(key)?.value)]),
    );
  const fresh = {
    ...{ dispatched: 0, flow_control: 0, flow_control_count: 0, invalid_request: 0, overload: 0 },
    ...{ procname: NaN, queueing: 0, requests: 0, responses: 0 },
  };

  it('are there under the names and types of corosync while they last', () => {
    const setup = new Setup();
    const { handle } = setup.connect({ pid: 5, uid: 0, gid: 0 });
    assert.deepEqual(of(setup), fresh);
    assert.deepEqual(setup.keys.get(`${prefix}procname`), value.string('program 5'));
    assert.deepEqual(setup.keys.get(`${prefix}queueing`), value.i32(0));
    assert.deepEqual(setup.keys.get(`${prefix}flow_control`), value.u32(0));
    assert.deepEqual(setup.keys.get(`${prefix}requests`), value.u64(0n));
    setup.router.closed(handle);
    setup.router.closed(handle);
    assert.deepEqual(of(setup), {});
    assert.equal(setup.connections.closings, 1);
  });

  it('count what they do, and are reset on request', () => {
    const setup = new Setup();
    const { connection, handle } = setup.connect({ pid: 5, uid: 0, gid: 0 });
    setup.request(handle, frame(0, 1));
    setup.request(handle, frame(99, 1));
    setup.clients.dispatch(9, Number32, { value: 7 });
    setup.room = 0;
    setup.request(handle, frame(1, 1));
    connection.behind = true;
    setup.connections.refresh();
    const held = { flow_control: 1, queueing: 1 };
    const counted = { dispatched: 1, invalid_request: 1, overload: 1, requests: 1, responses: 2 };
    assert.deepEqual(of(setup), { ...fresh, ...held, ...counted, flow_control_count: 1 });
    setup.connections.clear();
    assert.deepEqual(of(setup), { ...fresh, ...held });
  });

  it('that were never let in are not', () => {
    const setup = new Setup();
    const answer = setup.router.accept(1027, new FakeConnection());
    assert.ok('handle' in answer);
    setup.router.closed(answer.handle);
    assert.deepEqual(of(setup), {});
  });
});

function refusal(answer: { handle: number } | { error: number; reason: string }): number | undefined {
  return 'error' in answer ? answer.error : undefined;
}
