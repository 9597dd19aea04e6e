import assert from 'node:assert/strict';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { GroupLink, type Groups, type Process } from '../dist/group-link.js';

type Handlers = Parameters<Groups['join']>[1];

/** A process with a link, whose connection to its node the test controls. */
class Server {
  readonly heard: unknown[] = [];
  readonly missed: number[] = [];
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
    const options = { retriesFirstJoin: false, isOperation: (message: object) => 'text' in message };
    this.link = new GroupLink({ join }, 'group', options, {
      ...{ left: ignore, joined: ignore, ended: ignore, confirmed: ignore },
      message: (message) => this.heard.push((message as { text: unknown }).text),
      missed: (time) => this.missed.push(time),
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
    assert.deepEqual([paused.missed.length, witness.missed.length], [1, 0]);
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
