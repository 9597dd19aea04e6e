import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import {
  ClientEvent,
  ClientRequest,
  Configuration,
  Deliver,
  Guarantee,
  Join,
  McastRequestHead,
  unbounded,
} from '@coterie/engine-cpg/messages';
import { until } from '@coterie/test-support';
import { cluster, type SimulatedCluster, type SimulatedNode } from '@coterie/testkit';
import { createAdapter, type Groups } from '@coterie/web/socket.io';
import { Server } from 'socket.io';
import { io as connect, type Socket } from 'socket.io-client';

const CPG_SERVICE = 2;
const NODES = [1, 2, 3];

/** The process groups of a simulated node. */
function groupsOf(node: SimulatedNode): Groups {
  return {
    join(name, { pid, onDeliver, onConfiguration }) {
      const client = node.connect(CPG_SERVICE);
      client.onFrame = ({ kind, id, body }) => {
        if (kind !== 'event') return;
        if (id === ClientEvent.DELIVER) {
          const decoded = Deliver.decode(body, 0, body.byteLength);
          if (decoded.ok) onDeliver(decoded.value.data, decoded.value);
        } else if (id === ClientEvent.CONFIGURATION) {
          const decoded = Configuration.decode(body, 0, body.byteLength);
          if (decoded.ok) onConfiguration(decoded.value);
        }
      };
      client.request(ClientRequest.JOIN, Join, { group: unbounded(name), pid, flags: 0 });
      const send = (data: Uint8Array): undefined => {
        const head = { guarantee: Guarantee.AGREED, length: data.length };
        client.request(ClientRequest.MCAST, McastRequestHead, head, data);
      };
      return Promise.resolve({ send, closed: new Promise(() => undefined) });
    },
  };
}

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
    io.on('connection', (socket) => void socket.join('private'));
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
    meanwhile();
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
});
