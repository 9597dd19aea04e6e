import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { deserialize, serialize } from 'node:v8';
import { until } from '@coterie/test-support';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { createAdapter } from '@coterie/web/socket.io';
import { Server, type Namespace } from 'socket.io';
import { io as connect, type Socket } from 'socket.io-client';
import { groupsOf } from './simulated-groups.js';

/** Like the MessagePack parser, this parser keeps types that JSON lacks. */
const parser = {
  Encoder: class {
    encode = (packet: object): Buffer[] => [serialize(packet)];
  },
  Decoder: class extends EventEmitter {
    add = (data: Buffer): boolean => this.emit('decoded', deserialize(data));
    destroy = (): void => undefined;
  },
};

describe('Socket.IO on two simulated nodes', function () {
  this.timeout(120_000);
  const clients: Socket[] = [];
  let c: SimulatedCluster;
  let servers: Server[];

  async function start(...options: [object, object]): Promise<void> {
    c = cluster({ nodes: 2 });
    c.start();
    await c.settled();
    servers = [];
    for (const [at, each] of options.entries()) {
      const http = createServer().listen(0, '127.0.0.1');
      await once(http, 'listening');
      servers.push(new Server(http, { ...each, adapter: await createAdapter(groupsOf(c.node(at + 1))) }));
      servers[at]!.of(/^\/team$/);
    }
  }

  const running = (condition: () => boolean): Promise<unknown> =>
    until(async () => (await c.run(10), condition()), 'the simulated cluster');

  async function resultOf<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): boolean => (isSettled = true);
    promise.then(settle, settle);
    await running(() => isSettled);
    return promise;
  }

  /** Connects a client, and returns it with the notes that it receives. */
  async function clientOf(at: number, options: object = {}): Promise<[Socket, unknown[]]> {
    const { port } = servers[at]!.httpServer.address() as AddressInfo;
    const socket = connect(`http://127.0.0.1:${port}/team`, {
      transports: ['websocket'],
      forceNew: true,
      ...options,
    });
    const notes: unknown[] = [];
    clients.push(socket);
    socket.on('note', (note: unknown) => notes.push(note));
    socket.on('echo', (data: unknown, answer: (data: unknown) => void) => answer(data));
    await running(() => socket.connected);
    await c.run(100);
    return [socket, notes];
  }

  afterEach(async () => {
    for (const socket of clients.splice(0)) socket.close();
    await Promise.all(servers.map((io) => io.close()));
  });

  describe('with cleanupEmptyChildNamespaces', () => {
    const options = { cleanupEmptyChildNamespaces: true };
    let notes: unknown[];
    let other: Namespace;
    const count = async (nsp: Namespace): Promise<number> => (await resultOf(nsp.fetchSockets())).length;

    /** Lets the only client of the first server leave, and returns the result of its handler. */
    async function leave<T>(
      event: 'disconnect' | 'disconnecting',
      handle: (nsp: Namespace) => T,
    ): Promise<T> {
      const [client] = await clientOf(0);
      const socket = servers[0]!.of('/team').sockets.get(client.id!)!;
      const result = new Promise<T>((resolve) => socket.on(event, () => resolve(handle(socket.nsp))));
      client.close();
      return resultOf(result);
    }

    beforeEach(async () => {
      await start(options, options);
      [, notes] = await clientOf(1);
      other = servers[1]!.of('/team');
    });

    it('does not wait for a namespace that has broadcast after its removal', async () => {
      await leave('disconnect', (nsp) => nsp.emit('note', 'left'));
      await running(() => notes.includes('left'));
      assert.equal(await count(other), 1);
      assert.deepEqual(await resultOf(other.timeout(5000).emitWithAck('echo', 1)), [1]);
    });

    for (const event of ['disconnect', 'disconnecting'] as const)
      it(`answers the requests of the last client's ${event} handler`, async () => {
        other.on('question', (answer: (text: string) => void) => answer('yes'));
        const answers = await leave(event, (nsp) =>
          Promise.all([
            nsp
              .except([...nsp.sockets.keys()])
              .fetchSockets()
              .then(({ length }) => length),
            nsp
              .except([...nsp.sockets.keys()])
              .timeout(5000)
              .emitWithAck('echo', 1),
            nsp.serverSideEmitWithAck('question'),
          ]),
        );
        assert.deepEqual([answers, await count(other)], [[1, [1], ['yes']], 1]);
      });

    it('includes the clients of a namespace that was created again, while the removed one is in use', async () => {
      const removed = await leave('disconnect', (nsp) => nsp);
      const [, ownNotes] = await clientOf(0);
      removed.emit('note', 'late');
      await running(() => notes.includes('late') && ownNotes.includes('late'));
      assert.deepEqual([await count(other), await count(removed)], [2, 2]);
      assert.deepEqual(await resultOf(removed.timeout(5000).emitWithAck('echo', 1)), [1, 1]);
    });
  });

  describe('with a parser of its own', () => {
    const values = {
      'types that JSON changes': [new Date(0), undefined, NaN, new Map([[1, 2]]), Uint16Array.of(1)],
      'a type that JSON refuses': [1n],
    };
    for (const [title, value] of Object.entries(values))
      it(`passes ${title} to the clients of all servers, and back in their acknowledgements`, async () => {
        await start({ parser }, { parser });
        const notes = [(await clientOf(0, { parser }))[1], (await clientOf(1, { parser }))[1]];
        const nsp = servers[0]!.of('/team');
        nsp.emit('note', value);
        assert.deepEqual(await resultOf(nsp.timeout(5000).emitWithAck('echo', value)), [value, value]);
        assert.deepEqual(notes, [[value], [value]]);
      });

    it('exchanges JSON with a server that has the default parser', async () => {
      await start({ parser }, {});
      await clientOf(0, { parser });
      await clientOf(1);
      for (const io of servers)
        assert.deepEqual(await resultOf(io.of('/team').timeout(5000).emitWithAck('echo', 1)), [1, 1]);
    });
  });
});
