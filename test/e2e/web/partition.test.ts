import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { until } from '@coterie/test-support';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { createAdapter } from '@coterie/web/socket.io';
import { Server } from 'socket.io';
import { io as connect, type Socket } from 'socket.io-client';
import { groupsOf } from './simulated-groups.js';

const NODES = [1, 2, 3];

interface Replica {
  readonly io: Server;
  readonly socket: Socket;
  /** What the replica's one client has received. */
  readonly notes: string[];
  disconnects: number;
}

describe('Socket.IO on a simulated cluster that heals after a partition', function () {
  this.timeout(120_000);
  let c: SimulatedCluster;
  let replicas: Replica[];

  async function start(node: number): Promise<Replica> {
    const http = createServer().listen(0, '127.0.0.1');
    await once(http, 'listening');
    const io = new Server(http, { adapter: await createAdapter(groupsOf(c.node(node))) });
    io.on('connection', (socket) => void socket.join(['private', `user ${node}`]));
    const options = { transports: ['websocket'], forceNew: true, reconnectionDelay: 10 };
    const socket = connect(`http://127.0.0.1:${(http.address() as AddressInfo).port}`, options);
    const replica: Replica = { io, socket, notes: [], disconnects: 0 };
    socket.on('note', (note: string) => replica.notes.push(note));
    socket.on('disconnect', () => replica.disconnects++);
    return replica;
  }

  /** Repeats a broadcast from each replica until every client has one of each, and so also all that came before. */
  async function settle(): Promise<void> {
    await c.settled();
    await c.run(100);
    const heard = replicas.map(({ socket }) => {
      const senders = new Set<number>();
      socket.off('settled').on('settled', (sender: number) => senders.add(sender));
      return senders;
    });
    await until(async () => {
      replicas.forEach(({ io }, sender) => io.emit('settled', sender));
      await c.run(100);
      return heard.every(({ size }) => size === NODES.length);
    }, 'a broadcast of each replica');
  }

  /** Cuts node 3 off, and returns how often each client was disconnected. */
  async function disconnectsAfter(meanwhile: () => unknown): Promise<number[]> {
    c.partition([1, 2], [3]);
    await c.settled();
    await meanwhile();
    await c.run(100);
    c.heal();
    await settle();
    return replicas.map(({ disconnects }) => disconnects);
  }

  beforeEach(async () => {
    c = cluster({ nodes: NODES.length });
    c.start();
    await c.settled();
    replicas = await Promise.all(NODES.map(start));
    await settle();
  });
  afterEach(async () => {
    for (const { socket } of replicas) socket.close();
    await Promise.all(replicas.map(({ io }) => io.close()));
  });

  it('disconnects nobody if no replica has made an operation', async () => {
    assert.deepEqual(await disconnectsAfter(() => replicas[0]!.io.serverSideEmit('note')), [0, 0, 0]);
  });

  it('makes only the client of the minority reconnect after a broadcast of the majority', async () => {
    assert.deepEqual(await disconnectsAfter(() => replicas[0]!.io.emit('note', 'missed')), [0, 0, 1]);
    assert.deepEqual(
      replicas.map(({ notes }) => notes),
      [['missed'], ['missed'], []],
    );
  });

  it('makes the clients of the majority reconnect after the minority has removed them from a room', async () => {
    assert.deepEqual(await disconnectsAfter(() => replicas[2]!.io.socketsLeave('private')), [1, 1, 0]);
  });

  const ioOf = (node: number): Server => replicas[node - 1]!.io;
  const idOf = (node: number): string => replicas[node - 1]!.socket.id!;
  const socketOf = (node: number) => ioOf(node).sockets.sockets.get(idOf(node))!;
  const cases: [title: string, meanwhile: () => unknown, disconnects: number[]][] = [
    ['nobody after an emit to a socket of the sender', () => ioOf(3).to(idOf(3)).emit('note'), [0, 0, 0]],
    ['nobody after an emit to a room of the sender', () => ioOf(3).to('user 3').emit('note'), [0, 0, 0]],
    ['nobody after a broadcast in another namespace', () => ioOf(3).of('/other').emit('note'), [0, 0, 0]],
    [
      'only the clients in the rooms of the missed operations',
      () => [
        ioOf(3)
          .to(['nobody', idOf(2)])
          .emit('note'),
        ioOf(3).in('user 3').socketsJoin('a'),
      ],
      [0, 1, 0],
    ],
    [
      "a client that has joined the room of the sender's socket",
      () => [socketOf(1).join(idOf(3)), ioOf(3).to(idOf(3)).emit('note')],
      [1, 0, 0],
    ],
    [
      'a client that has left the room since, also if it has then left another one',
      () => {
        ioOf(3).to('private').emit('note');
        return [socketOf(1).leave('private'), socketOf(2).leave('private'), socketOf(2).leave('user 2')];
      },
      [1, 1, 0],
    ],
    [
      'no client that has left another room since',
      () => [ioOf(3).to('user 1').emit('note'), socketOf(2).leave('private')],
      [1, 0, 0],
    ],
    [
      'a client that has missed an operation of a replica that has stopped since',
      async () => {
        ioOf(1).to('user 3').emit('note');
        await c.run(100);
        ioOf(2).to('user 2').emit('note');
        await c.run(100);
        c.partition([1], [2], [3]);
        await c.settled();
        c.partition([1], [2, 3]);
        await c.settled();
        await until(async () => (await c.run(100), replicas[2]!.disconnects > 0), 'a disconnect');
      },
      [0, 0, 1],
    ],
  ];
  for (const [title, meanwhile, disconnects] of cases)
    it(`disconnects ${title}`, async () => {
      assert.deepEqual(await disconnectsAfter(meanwhile), disconnects);
    });
});
