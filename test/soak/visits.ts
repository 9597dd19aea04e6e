/** The rounds of work that open a connection of their own, and end it in one way or another. */
import assert from 'node:assert/strict';
import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { CpgClient } from '@coterie/engine-cpg/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { SOCKET_NAME } from '@coterie/sdk/client';
import { use } from '@coterie/sdk/define';
import { NAME, TOKEN } from '@coterie/test-support/members/deployment';
import { plugin } from './engine.js';
import { TIMEOUT_MS } from './work.js';

/** The connections of one client to a node, which can be cut as the death of a program would. */
export class Line {
  private readonly sockets: Socket[] = [];
  readonly options;

  constructor(runDir: string) {
    const open = (): Socket => {
      const socket = connect(join(runDir, SOCKET_NAME));
      this.sockets.push(socket);
      return socket;
    };
    this.options = { open, signal: AbortSignal.timeout(TIMEOUT_MS) };
  }

  cut(): void {
    for (const socket of this.sockets) socket.destroy();
  }
}

/** Leaves a row for `gone` to delete, and with `abruptly` also a watch, a listener and a call in flight. */
export async function visit(line: Line, abruptly: boolean): Promise<void> {
  await using client = use(plugin, { open: line.options.open }, { timeout: TIMEOUT_MS });
  await client.visit();
  if (!abruptly) return;
  client.on('transferred', () => undefined);
  await client.traffic.watch(randomUUID()).next();
  client.visit().catch(() => undefined);
  await new Promise(setImmediate);
  line.cut();
}

/** Opens a live query over HTTP, and drops the connection after the first bytes. */
export async function dropStream(url: string): Promise<void> {
  const headers = { authorization: `Bearer ${TOKEN}`, accept: 'text/event-stream' };
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const request = get(`${url}/${NAME}/traffic?args=["${randomUUID()}"]`, { headers, signal, agent: false });
  request.on('error', () => undefined);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  try {
    const { statusCode } = response;
    if (statusCode === 503 || statusCode === 504)
      throw Object.assign(new Error('the node does not serve'), { code: 'EUNAVAILABLE' });
    assert.equal(statusCode, 200);
    await once(response, 'data', { signal });
  } finally {
    response.on('error', () => undefined);
    // `resetAndDestroy` leaks a socket that is already shutting down, and Node.js then spins at its exit.
    request.destroy();
  }
}

/** Joins a group that others share or a new one, and gets its own messages back in order. */
export async function talk(line: Line): Promise<void> {
  await using cpg = await CpgClient.connect(line.options);
  const name = randomInt(2) === 0 ? 'shared' : randomUUID();
  const group = await cpg.join(name, { signal: line.options.signal, pid: randomInt(1, 2 ** 30) });
  const sent = Array.from({ length: 5 }, () => randomBytes(randomInt(16, 4000)));
  for (const message of sent) await group.send(message);
  for await (const event of group) {
    if (event.type !== 'deliver' || event.from.pid !== group.self.pid) continue;
    assert.ok(sent.shift()!.equals(event.data), 'cpg has delivered another message than the next');
    if (sent.length === 0) return randomInt(2) === 0 ? await group.leave() : line.cut();
  }
  line.options.signal.throwIfAborted();
  assert.fail('a group has ended without an error');
}

/** Takes a new lock and a shared one. It releases them, or lets the node do so. */
export async function lock(line: Line): Promise<void> {
  await using locks = await LocksClient.connect(line.options);
  const { signal } = line.options;
  await locks.acquire(randomUUID(), { signal });
  await locks.request('shared', { signal }, () => undefined);
  if (randomInt(2) === 0) line.cut();
}
