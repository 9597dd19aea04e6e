import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { GroupLink, type Groups, type Process } from '../dist/group-link.js';
import { socketsThatMissed, recordDeparture } from '../dist/missed-clients.js';
import type { Loss } from '../dist/operation-log.js';

type Handlers = Parameters<Groups['join']>[1];

/** A process with a link, whose connection to its node the test controls. */
class Server {
  readonly heard: unknown[] = [];
  /** The last time and the room of each loss. */
  readonly missed: number[] = [];
  readonly missedRooms: (string | null)[] = [];
  hasClients = true;
  /** What the node has taken. */
  readonly sent: Uint8Array[] = [];
  readonly link: GroupLink;
  handlers: Handlers | undefined;
  lose!: () => void;

  constructor(
    readonly nodeId: number,
    /** The other processes on its ring when it joins. */
    public others: readonly Process[] = [],
  ) {
    const join: Groups['join'] = (_, handlers) => {
      this.handlers = handlers;
      this.configure();
      const closed = new Promise(
        (resolve) => (this.lose = () => ((this.handlers = undefined), resolve('lost'))),
      );
      return Promise.resolve({ send: (data) => void this.sent.push(data), closed });
    };
    const ignore = (): void => undefined;
    const options = {
      retriesFirstJoin: false,
      audienceOf: (message: object) =>
        'text' in message ? { nsp: '/', rooms: [message.text as string] } : undefined,
      hadClients: () => this.hasClients,
    };
    this.link = new GroupLink({ join }, 'group', options, {
      ...{ left: ignore, joined: ignore, ended: ignore },
      message: (message) => this.heard.push((message as { text: unknown }).text),
      missed: (losses) => {
        this.missed.push(...losses.map(([, , , last]) => last));
        this.missedRooms.push(...losses.map(([, room]) => room));
      },
    });
  }

  configure(): void {
    const members = [{ nodeId: this.nodeId, pid: this.handlers!.pid }, ...this.others];
    this.handlers!.onConfiguration({ members, joined: members, left: [] });
  }

  deliver(...receivers: Server[]): void {
    for (const data of this.sent.splice(0))
      for (const { handlers } of receivers) handlers!.onDeliver(data, { nodeId: this.nodeId, pid: 1 });
  }
}

describe("The link of Socket.IO's adapter to its group", () => {
  it('sends what was unconfirmed or waiting once, in order, when its new node has met the others', async () => {
    const [here, there] = [new Server(1, [{ nodeId: 2, pid: 1 }]), new Server(2)];
    await Promise.all([here.link.starting, there.link.starting]);
    const send = (text: string): void => here.link.send({ text });
    send('confirmed');
    here.deliver(here, there);
    send('delivered only there');
    here.deliver(there);
    send('lost with the node');
    here.deliver();
    here.others = [];
    here.lose();
    while (here.handlers === undefined) await turn();
    send('on a ring of one');
    await sleep(30);
    assert.deepEqual([here.sent, here.missed], [[], []]);
    here.others = [{ nodeId: 2, pid: 1 }];
    here.configure();
    while (here.sent.length === 0) await turn();
    assert.equal(here.sent.length, 3);
    here.deliver(here, there);
    assert.deepEqual(there.heard, [
      'confirmed',
      'delivered only there',
      'lost with the node',
      'on a ring of one',
    ]);
    assert.deepEqual([here.heard, here.missed, there.missed], [[], [Infinity], []]);
  });

  it('neither waits nor reports missed broadcasts if it was the only process', async () => {
    const only = new Server(1);
    await only.link.starting;
    only.link.send({ text: 'a' });
    only.lose();
    while (only.sent.length < 2) await turn();
    assert.deepEqual(only.missed, []);
  });

  it('reports the last broadcast from before its start, and none of a silent server', async () => {
    const [busy, silent] = [new Server(1), new Server(2)];
    await Promise.all([busy.link.starting, silent.link.starting]);
    busy.link.send({ text: 'a' });
    busy.deliver();
    const late = new Server(3);
    await late.link.starting;
    for (const server of [busy, silent, busy]) {
      server.link.send({});
      server.deliver(late);
    }
    late.deliver(busy);
    busy.deliver(late);
    assert.deepEqual(late.missed.map(Number.isFinite), [true]);
  });

  it('reports a missed operation, even if its sender has stopped, and no other missed message', async () => {
    const [sender, witness, paused] = [new Server(1), new Server(2), new Server(3)];
    await Promise.all([sender, witness, paused].map(({ link }) => link.starting!));
    const send = (from: Server, message: object, ...receivers: Server[]): void => {
      from.link.send(message);
      from.deliver(from, ...receivers);
    };
    send(sender, { text: 'received' }, witness, paused);
    send(sender, {}, witness);
    send(sender, {}, witness, paused);
    assert.equal(paused.missed.length, 0);
    send(sender, { text: 'missed' }, witness);
    for (let count = 0; count < 2; count++) send(witness, {}, paused);
    paused.deliver(witness);
    witness.deliver(paused);
    assert.deepEqual([paused.missedRooms, witness.missedRooms], [['missed'], []]);
  });

  describe('after a gap', () => {
    let sender: Server;
    let cut: Server;
    const send = (text: string, ...receivers: Server[]): void => {
      sender.link.send({ text });
      sender.deliver(sender, ...receivers);
    };
    const answer = (): void => (cut.deliver(sender), sender.deliver(cut));

    beforeEach(async () => {
      [sender, cut] = [new Server(1), new Server(2)];
      await Promise.all([sender.link.starting, cut.link.starting]);
      send('before', cut);
      send('missed');
    });
    afterEach(() => mock.timers.reset());

    it('holds later messages back until it has reported the rooms of exactly the missed operations', () => {
      for (const text of ['next', 'last']) send(text, cut);
      assert.deepEqual([cut.heard, cut.missedRooms], [['before'], []]);
      answer();
      assert.deepEqual([cut.heard, cut.missedRooms], [['before', 'next', 'last'], ['missed']]);
    });

    it('reports all rooms if no answer arrives in time, and ignores a late one', () => {
      mock.timers.enable({ apis: ['setTimeout'] });
      send('next', cut);
      mock.timers.tick(3000);
      answer();
      assert.deepEqual([cut.heard, cut.missedRooms], [['before', 'next'], [null]]);
    });

    it('reports all rooms if the sender has dropped a missed operation from its log', () => {
      for (let count = 0; count < 30; count++) send('x'.repeat(100_000));
      send('next', cut);
      answer();
      assert.deepEqual(cut.missedRooms, [null, 'x'.repeat(100_000)]);
    });

    it('asks nothing if it has no client that may have missed something', () => {
      cut.hasClients = false;
      send('next', cut);
      assert.deepEqual([cut.heard, cut.missedRooms, cut.sent], [['before', 'next'], [], []]);
    });
  });

  it('confirms a burst of messages without iterating over the ones that wait', async () => {
    const server = new Server(1);
    await server.link.starting;
    const { unconfirmed } = server.link as unknown as { unconfirmed: Map<number, Buffer> };
    // Each new iterator of a Map rescans its deleted entries, which would make a burst take quadratic time.
    for (const name of [Symbol.iterator, 'entries', 'keys', 'values', 'forEach'])
      Object.assign(unconfirmed, { [name]: () => assert.fail('an iteration') });
    for (let count = 0; count < 100; count++) server.link.send({ text: 'a' });
    assert.equal(unconfirmed.size, 100);
    server.deliver(server);
    assert.equal(unconfirmed.size, 0);
  });
});

describe('The clients that have missed an operation', () => {
  afterEach(() => mock.timers.reset());
  const losses: Loss[] = [
    ['/', 'room', 100, 200],
    ['/other', null, 100, 200],
  ];
  const cases: [
    title: string,
    issued: number,
    rooms: string[],
    left: Record<string, number>,
    missed: boolean,
  ][] = [
    ['in its room', 200, ['room'], {}, true],
    ['that connected afterwards', 201, ['room'], {}, false],
    ['in another room', 0, ['hall'], {}, false],
    ['that has left the room since', 0, [], { room: 100 }, true],
    ['that had left the room before', 0, [], { room: 99 }, false],
    ['that had left the room before, and has left another one since', 0, [], { room: 99, hall: 150 }, false],
    ['that has left two rooms since', 0, [], { room: 100, hall: 150 }, true],
    ['that connected afterwards and has left two rooms', 201, [], { room: 300, hall: 300 }, false],
  ];
  for (const [title, issued, rooms, left, missed] of cases)
    it(`${missed ? 'include' : 'do not include'} a client ${title}`, () => {
      const socket = { handshake: { issued }, rooms: new Set(rooms), conn: { close: () => undefined } };
      mock.timers.enable({ apis: ['Date'] });
      for (const [room, at] of Object.entries(left)) {
        mock.timers.setTime(at);
        recordDeparture(socket, room);
      }
      assert.equal(socketsThatMissed(losses, '/', [socket]).length, Number(missed));
    });
});
