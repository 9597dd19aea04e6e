/* One end user who sits at every limit of HTTP at once, and a second one who wants to be served meanwhile. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { temporaryFolder } from '../index.js';
import { MemoryCgroup } from '../memory-cgroup.js';
import { Deployment, NAME, NODES, type Host } from './deployment.js';
import { SECRET, User } from './http-user.js';

/** The greedy user reopens its streams after this time, so that each kind of them gets a turn at its memory. */
const ROUND_MS = 5000;

const SOURCE = `
import { defineEngine, event, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: false,
  tables: { rows: table() },
  events: { said: event() },
  expose: { calls: ['put', 'get', 'search', 'large'], events: { said: { to: 'id' } } },
  schemas: { put: true, get: true, search: true, large: true },
  commands: {
    fill({ rows }) {
      for (let key = 0; key < 2000; key++) rows.set(key, { text: 'row ' + key });
    },
    put({ rows, auth, emit }, key) {
      rows.set(key, { text: String(Math.random()) });
      emit('said', { to: auth.id });
    },
  },
  queries: {
    get: ({ rows }, key) => rows.get(key),
    search: ({ rows }, word) => [...rows.values()].filter(({ text }) => text.includes(word)).length,
    large: ({ rows }) => rows.get(0).text.padEnd(900_000),
  },
});`;

export interface Outcome {
  /** Of the second user's reads of one row, in milliseconds and in ascending order. */
  readonly latencies: readonly number[];
  /** The statuses that the second user and the greedy one have got. */
  readonly statuses: { readonly modest: readonly number[]; readonly greedy: readonly number[] };
  readonly survivors: readonly number[];
  readonly kills: number;
}

/** Runs both users against node 1, which has a memory limit of 256 MiB. */
export async function besideGreedyUser(host: Host, seconds: number): Promise<Outcome> {
  await using cgroup = new MemoryCgroup(256);
  const file = join(temporaryFolder('coterie-secret-'), 'secret');
  writeFileSync(file, SECRET, { mode: 0o600 });
  const options = { prefix: (node: number) => (node === 1 ? cgroup.prefix : []), jwt: { key: SECRET, file } };
  let outcome!: Outcome;
  await Deployment.of(host, SOURCE, options, async (deployment) => {
    await deployment.client(1).call('fill');
    const end = performance.now() + 1000 * seconds;
    const isRunning = (): boolean => performance.now() < end && deployment.running.length === NODES.length;
    const greedy = new User(deployment.url(1), 'eve', isRunning);
    const probe = new Worker(new URL('probe-worker.js', import.meta.url), {
      workerData: deployment.url(1),
    });
    const probed = once(probe, 'message') as Promise<[[number[], number[]]]>;
    await Promise.all([overload(greedy), sleep(1000 * seconds).then(() => probe.postMessage('stop'))]);
    const [[latencies, modest]] = await probed;
    const statuses = { modest: modest.sort(), greedy: [...greedy.statuses].sort() };
    outcome = { latencies, statuses, survivors: deployment.running, kills: cgroup.kills };
  });
  return outcome;
}

async function overload(user: User): Promise<void> {
  let clients = 0;
  const change = (topics: readonly object[], padding = 0): string =>
    JSON.stringify({
      client: `c${clients++}`,
      add: topics.map((topic, at) => [at, topic, false]),
      remove: [],
    }).padEnd(padding);
  const searches = (count: number, chars = 0): object[] =>
    Array.from({ length: count }, () => ({ query: 'search', args: [`${Math.random()}`.padEnd(chars)] }));
  /** Opens a stream, and changes it until the round is over. Without a change it is not read. */
  const stream = async (first: string, next?: () => string): Promise<boolean> => {
    const response = await user.send('streams/new', first, 'text/event-stream');
    if (response?.statusCode !== 200) return (response?.resume(), false);
    const over = performance.now() + ROUND_MS * (0.5 + Math.random());
    let id: string | undefined;
    if (next !== undefined)
      response.on('data', (chunk: Buffer) => (id ??= /open\ndata: "(.*)"/.exec(chunk.toString())?.[1]));
    while (user.isRunning() && performance.now() < over)
      if (id === undefined || !(await user.call(`streams/${id}`, next!()))) await sleep(250);
      else await sleep(50);
    response.destroy();
    return true;
  };
  const [blanks, objects] = [
    Buffer.from('[1]'.padEnd(990_000)),
    Buffer.from(`[1,[${'{},'.repeat(60_000)}{}]]`),
  ];
  await Promise.all([
    user.repeat(2, () => stream(change(searches(1000)), () => change(searches(200)))),
    user.repeat(1, () => stream(change([]), () => change([{ event: 'said' }], 990_000))),
    user.repeat(2, () => stream(change(searches(1, 500_000)))),
    user.repeat(64, (at) => stream(change([{ query: 'large', args: [at] }, { event: 'said' }]))),
    user.repeat(256, (at) => user.call('search', `["${at}"]`)),
    user.repeat(8, () => user.call('get', blanks)),
    user.repeat(2, () => user.call('get', objects)),
    user.repeat(8, () => user.call('large', '[]')),
    user.repeat(
      16,
      async () => (
        (await user.send('large', '[]').then(async (unread) => (await sleep(ROUND_MS), unread)))?.destroy(),
        true
      ),
    ),
    user.repeat(16, () => user.call('put', '[0]')),
  ]);
}
