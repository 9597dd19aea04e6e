import { fork, type ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { basename, join, resolve } from 'node:path';
import { killAll, temporaryFolder } from '@coterie/test-support';
import { processorTime } from '../processor-time.js';
import { median } from '../report.js';
import { SHOWN } from './chat.js';
import { openStream } from './connections.js';
import { copyMember } from './products.js';

/** The number of messages in a round. One more round warms the server up. */
const MESSAGES = 8;
/** Makes a result of about 6 kB. */
const TEXT_CHARS = 70;
const FLOOR = 'a bare Node.js server';

type Options = Readonly<Record<'readers' | 'rounds', string> & { before: readonly string[] }>;

/** Returns the microseconds of the server's CPU time for each reader and message, in each round. */
async function roundsOf(server: ChildProcess, query: string, options: Options): Promise<number[]> {
  const [port] = (await once(server, 'message')) as [number];
  const count = Number(options.readers);
  const say = async (text: string): Promise<void> => {
    const request = {
      method: 'POST',
      headers: { authorization: 'Bearer author' },
      body: JSON.stringify([text.padEnd(TEXT_CHARS, '.')]),
    };
    const response = await fetch(`http://127.0.0.1:${port}/chat/say`, request);
    const body = await response.text();
    if (!response.ok) throw new Error(body);
  };
  for (let at = 0; at < SHOWN; at++) await say(`earlier ${at}`);

  let mark = 'none yet';
  let waiting = new Set<Socket>();
  const progress = new EventEmitter();
  const sockets: Socket[] = [];
  const read = async (user: number): Promise<void> => {
    const socket = await openStream(port, `/chat/${query}`, `Authorization: Bearer user-${user}`);
    let tail = '';
    socket.on('close', () => waiting.has(socket) && progress.emit('error', new Error('a stream has ended')));
    socket.on('data', (text: string) => {
      if ((tail + text).includes(mark) && waiting.delete(socket) && waiting.size === 0)
        progress.emit('received');
      tail = text.slice(-TEXT_CHARS);
    });
    sockets.push(socket);
  };
  while (sockets.length < count)
    await Promise.all(
      Array.from({ length: Math.min(100, count - sockets.length) }, (_, at) => read(sockets.length + at)),
    );

  const rounds: number[] = [];
  for (let round = 0; round <= Number(options.rounds); round++) {
    const before = processorTime([server]);
    for (let message = 0; message < MESSAGES; message++) {
      [mark, waiting] = [`message ${round} ${message}.`, new Set(sockets)];
      if (sockets.some(({ destroyed }) => destroyed)) throw new Error('a stream has ended');
      await Promise.all([once(progress, 'received'), say(mark)]);
    }
    rounds.push((1000 * (processorTime([server]) - before)) / MESSAGES / count);
  }
  for (const socket of sockets) socket.resetAndDestroy();
  return rounds.slice(1);
}

/** Prints what it costs to send a new result of one live query to many end users, each on a connection of its own. */
export async function manyReaders(options: Options): Promise<void> {
  const copies = temporaryFolder('coterie-bench-');
  const folders = new Map([['Coterie', import.meta.dirname]]);
  let floor: number | undefined;
  const measure = async (title: string, folder: string, query: string): Promise<void> => {
    const server = fork(join(folder, 'chat-server.js'), title === FLOOR ? ['bare'] : []);
    const rounds = await roundsOf(server, query, options).finally(() => killAll([server]));
    const cost = median(rounds)!;
    floor ??= cost;
    const each = rounds.map(Math.round).join(', ');
    console.log(`${title}: ${Math.round(cost)} µs (${each}), ${(cost / floor).toFixed(1)} times the floor`);
  };
  try {
    for (const checkout of options.before) {
      const folder = mkdtempSync(join(copies, 'programs-'));
      copyMember(folder, resolve(checkout));
      folders.set(basename(checkout), folder);
    }
    console.log(
      `CPU time for each of ${options.readers} readers and each message, median of ${options.rounds} rounds`,
    );
    await measure(FLOOR, import.meta.dirname, 'latest');
    for (const [name, folder] of folders) {
      await measure(`${name}, a query that does not read auth`, folder, 'latest');
      await measure(`${name}, a query that reads auth`, folder, 'latestForMembers');
    }
  } finally {
    rmSync(copies, { recursive: true });
  }
}
