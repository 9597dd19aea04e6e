import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@coterie/test-support';
import { ADAPTERS, REPLICAS, Site, type User } from '@coterie/test-support/web/site';
import { io as connect } from 'socket.io-client';

const TIMEOUT_MS = 60_000;
const PAGE = 'GET /pages/home';

describe('Three replicas of a web application', function () {
  this.timeout(300_000);
  let site: Site;
  /** The replica whose requests may fail. */
  let killed: number | undefined;

  before(async () => (site = await Site.start(ADAPTERS, 1_000_000)));
  after(() => site[Symbol.asyncDispose]());

  /** Logs in, fills a cart and logs out, each step on the next replica. A lost request ends the visit. */
  async function visit(name: string): Promise<void> {
    const user: User = { name };
    let items = 0;
    for (const route of [
      'POST /login',
      PAGE,
      'POST /cart',
      PAGE,
      'POST /cart',
      'POST /logout',
      'GET /',
      'GET /',
    ]) {
      const index = site.next();
      const reply = await site.send(user, route, index).catch((error: unknown) => {
        if (index !== killed) throw error;
      });
      if (reply === undefined) return;
      assert.equal(reply.status, route === 'GET /' ? 401 : 200, `${route}: ${reply.body}`);
      if (route === 'POST /cart') items++;
      else if (route !== PAGE) continue;
      const session = JSON.parse(reply.body) as { user: string; items: number };
      assert.deepEqual([session.user, session.items], [name, items]);
    }
  }

  /** Restarts one replica while users visit all, and the clients of the other two talk to each other. */
  async function restart(index: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const clients = REPLICAS.filter((each) => each !== index).map((each) => {
      const heard: string[] = [];
      const socket = connect(`http://127.0.0.1:${site.ports[each]}`, {
        transports: ['websocket'],
        reconnection: false,
      });
      return { name: `${each}`, heard, socket: socket.on('said', (text: string) => heard.push(text)) };
    });
    await until(() => clients.every(({ socket }) => socket.connected), 'connected clients', TIMEOUT_MS);
    let [visits, rounds, isOver] = [0, 0, false];
    const repeat = async (periodMs: number, step: () => Promise<unknown>): Promise<void> => {
      do await Promise.all([step(), sleep(periodMs)]);
      while (!isOver);
    };
    const someVisits = (goal = visits + 6): Promise<void> =>
      until(() => visits >= goal, 'visits', TIMEOUT_MS);
    const fault = async (): Promise<void> => {
      await someVisits();
      if (signal === 'SIGKILL') killed = index;
      await site.stop(index, signal);
      await site.start(index);
      await someVisits();
    };
    try {
      await Promise.all([
        ...['ann', 'bob', 'eve'].map((name) => repeat(250, () => visit(name).then(() => visits++))),
        repeat(25, async () => {
          for (const { name, socket } of clients) socket.emit('say', `${name} ${rounds}`);
          rounds++;
        }),
        fault().finally(() => (isOver = true)),
      ]);
      const counts = (): number[] => clients.map(({ heard }) => heard.length);
      await until(
        () => Math.min(...counts()) >= 2 * rounds,
        () => `${2 * rounds} broadcasts, not ${counts().join()}`,
        TIMEOUT_MS,
      );
      for (const { heard } of clients)
        for (const { name } of clients)
          assert.deepEqual(
            heard.filter((text) => text.startsWith(name)),
            Array.from({ length: rounds }, (_, round) => `${name} ${round}`),
          );
    } finally {
      for (const { socket } of clients) socket.close();
    }
  }

  it('keep all sessions and broadcasts through a rolling restart and a kill', async () => {
    const regular: User = { name: 'regular' };
    await site.send(regular, 'POST /login');
    for (const index of REPLICAS) await restart(index, 'SIGTERM');
    await restart(0, 'SIGKILL');
    for (const index of REPLICAS)
      assert.match((await site.send(regular, PAGE, index)).body, /"user":"regular"/);
  });

  it('keep a logout also on a replica that was paused meanwhile', async () => {
    const user: User = { name: 'paused' };
    await site.send(user, 'POST /login', 2);
    // The replica then has reserved hits, so its limiter does not wait for the ring.
    for (let count = 0; count < 5; count++) assert.equal((await site.send(user, PAGE, 2)).status, 200);
    process.kill(site.programs[2]!.pid, 'SIGSTOP');
    assert.equal((await site.send(user, 'POST /logout', 0)).status, 200);
    const late = site.send(user, PAGE, 2);
    await site.send(user, PAGE, 1);
    process.kill(site.programs[2]!.pid, 'SIGCONT');
    assert.notEqual((await late).status, 200);
  });
});
