import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  describeWith,
  freeTcpPort,
  freeUdpPorts,
  killAll,
  launch,
  program,
  ROOT,
  until,
} from '@coterie/test-support';
import { RunningProgram } from '@coterie/test-support/members/running-program';
import { releasedProject } from '@coterie/test-support/projects/released';
import { io as connect, type Socket } from 'socket.io-client';
import type { Call, ReplicaOptions } from './socket-replica.js';

const REPLICAS = [0, 1, 2];
/** The other replicas form a ring without a replica that pauses for this long. */
const PAUSE_MS = 4000;

interface Client {
  readonly socket: Socket;
  readonly notes: string[];
  disconnects: number;
}

for (const kind of ['Redis', 'this release', 'a ring with the previous release'] as const)
  describeWith(kind === 'Redis' ? [program('redis-server')] : [], `Socket.IO on ${kind}`, function () {
    this.timeout(900_000);
    const programs: RunningProgram[] = [];
    const clients: Client[] = [];
    const servers: ChildProcess[] = [];
    let [ports, peers, backends]: [number[], string[], string[]] = [[], [], []];

    async function start(index: number, greeting?: string): Promise<void> {
      const options: ReplicaOptions = {
        port: ports[index]!,
        index,
        peers,
        backend: backends[index]!,
        greeting,
      };
      programs[index] = new RunningProgram(
        join(import.meta.dirname, 'socket-replica.js'),
        [JSON.stringify(options)],
        {},
      );
      await programs[index].says(/^ready$/);
    }

    async function stop(index: number): Promise<void> {
      process.kill(programs[index]!.pid, 'SIGTERM');
      await programs[index]!.ended();
    }

    async function call(index: number, name: Call, body: string): Promise<unknown> {
      const headers = { connection: 'close' };
      return (
        await fetch(`http://127.0.0.1:${ports[index]}/${name}`, { method: 'POST', headers, body })
      ).json();
    }

    async function clientOf(index: number, user = `user ${index}`, namespace = '/'): Promise<Client> {
      const options = { transports: ['websocket'], forceNew: true, reconnectionDelay: 100, auth: { user } };
      const socket = connect(`http://127.0.0.1:${ports[index]}${namespace}`, options);
      const client: Client = { socket, notes: [], disconnects: 0 };
      clients.push(client);
      socket.on('note', (note: string) => client.notes.push(note));
      socket.on('who', (answer: (user: string) => void) => answer(user));
      socket.on('disconnect', () => client.disconnects++);
      await until(() => socket.connected, 'a connected client');
      return client;
    }

    /** Waits until each replica has heard from the others, and each client has received what was sent before. */
    async function settle(): Promise<void> {
      for (const index of REPLICAS)
        await until(
          async () => ((await call(index, 'ask', '/')) as unknown[]).length === clients.length,
          'all clients',
          60_000,
          100,
        );
    }

    async function pause(index: number, meanwhile?: () => Promise<unknown>): Promise<void> {
      process.kill(programs[index]!.pid, 'SIGSTOP');
      await sleep(PAUSE_MS);
      await meanwhile?.();
      await sleep(500);
      process.kill(programs[index]!.pid, 'SIGCONT');
      // `settle` broadcasts, and a replica that has not rejoined the ring yet would miss that operation.
      await until(
        async () => (await call(0, 'count', '/')) === clients.length,
        'the paused replica',
        60_000,
        100,
      );
      await settle();
    }

    before(async () => {
      ports = await Promise.all(REPLICAS.map(() => freeTcpPort()));
      peers = (await freeUdpPorts(REPLICAS.length)).map((port) => `127.0.0.1:${port}`);
      backends = REPLICAS.map(() => ROOT);
      if (kind === 'a ring with the previous release') backends[0] = await releasedProject();
      if (kind === 'Redis') {
        const port = await freeTcpPort();
        servers.push(launch(['redis-server', '--bind', '127.0.0.1', '--port', `${port}`, '--save', '']));
        await until(() => isListening(port), 'Redis');
        backends.fill(`redis://127.0.0.1:${port}`);
      }
      await Promise.all(REPLICAS.map((index) => start(index)));
    });
    afterEach(async () => {
      for (const { socket } of clients.splice(0)) socket.close();
      await settle();
    });
    after(async () => {
      for (const each of programs) each.kill();
      await Promise.all([...programs.map((each) => each.ended()), killAll(servers)]);
    });

    it('includes all replicas in the first answer of a dynamic namespace', async () => {
      for (const name of ['/team-1', '/team-2'])
        for (const index of [0, 1]) await clientOf(index, undefined, name);
      assert.equal(await call(2, 'count', '/team-1'), 2);
      assert.deepEqual(await call(2, 'ask', '/team-2'), ['user 0', 'user 1']);
      await clientOf(1, undefined, '/team-3');
      assert.equal(await call(2, 'count', '/team-3'), 1);
    });

    it('does not wait for a removed namespace whose last disconnect handler has broadcast', async () => {
      const staying = [await clientOf(0, undefined, '/team-4'), await clientOf(1, undefined, '/team-4')];
      (await clientOf(2, 'polite', '/team-4')).socket.close();
      await until(() => staying.every(({ notes }) => notes.includes('bye')), 'the broadcast');
      for (const index of [0, 1]) {
        assert.equal(await call(index, 'count', '/team-4'), 2);
        assert.deepEqual(await call(index, 'ask', '/team-4'), ['user 0', 'user 1']);
      }
    });

    it('keeps the clients of a paused replica that a missed emit has not addressed', async () => {
      const [ann, bob] = [await clientOf(2, 'ann'), await clientOf(2, 'bob')];
      await settle();
      await pause(2, () => call(0, 'tell', 'bob'));
      assert.deepEqual([ann.disconnects, bob.disconnects + bob.notes.length], [0, 1]);
    });

    for (const [name, argument] of [
      ['emit', 'missed'],
      ['leave', 'ann'],
    ] as const)
      it(`applies "${name}" to the client of a paused replica, or makes only that client reconnect`, async () => {
        const [other, ann] = [await clientOf(1), await clientOf(2, 'ann')];
        await settle();
        await pause(2, () => call(0, name, argument));
        await call(0, 'emit', 'later');
        await settle();
        const outcome = { notes: ann.notes, disconnects: ann.disconnects };
        const applied = { notes: name === 'emit' ? ['missed', 'later'] : [], disconnects: 0 };
        assert.deepEqual(
          outcome,
          kind === 'Redis' || ann.disconnects === 0 ? applied : { notes: ['later'], disconnects: 1 },
        );
        assert.equal(other.disconnects, 0);
      });

    it('disconnects nobody after a pause without operations', async () => {
      for (const index of REPLICAS) await clientOf(index);
      for (const index of REPLICAS) await call(index, 'emit', 'before');
      await settle();
      await pause(2, () => call(0, 'count', '/team-9'));
      for (const { notes, disconnects } of clients) assert.deepEqual([notes.length, disconnects], [3, 0]);
    });

    for (const greeting of [undefined, 'hello'])
      it(`disconnects nobody else in a rolling restart, whose new replicas ${greeting ? 'broadcast at once' : 'are silent'}`, async () => {
        for (const index of REPLICAS) {
          const others = REPLICAS.filter((each) => each !== index);
          for (const each of others) await clientOf(each);
          await settle();
          await call(index, 'emit', 'before');
          await settle();
          await stop(index);
          await call(others[0]!, 'emit', 'meanwhile');
          const sent = backends[index] === ROOT || kind === 'Redis' ? greeting : undefined;
          await start(index, sent);
          const late = await clientOf(index);
          await settle();
          await call(index, 'emit', 'after');
          await settle();
          assert.deepEqual([late.notes.at(-1), late.disconnects], ['after', 0]);
          if (backends[index] === ROOT) assert.deepEqual(programs[index]!.lines(/client disconnected/), []);
          const expected = ['after', 'before', ...(sent ? [sent] : []), 'meanwhile'];
          for (const { notes, disconnects } of clients.slice(0, -1))
            assert.deepEqual([notes.toSorted(), disconnects], [expected, 0]);
          for (const { socket } of clients.splice(0)) socket.close();
        }
      });
  });

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connectTcp(port, '127.0.0.1', () => (socket.destroy(), resolve(true)));
    socket.on('error', () => resolve(false));
  });
}
