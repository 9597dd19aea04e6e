import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { freeUdpPorts, killAll } from '@coterie/test-support';
import { processorTime } from '../processor-time.js';
import type { Order } from './member.js';

/** The archive writes once a second. */
export const FLUSH_MS = 1100;

/** A cluster of members, of which the first one writes. The state folder of each is named after its index. */
export class Members {
  private children: ChildProcess[] = [];

  async start(folder: string, count: number, settings = {}): Promise<void> {
    const members = (await freeUdpPorts(count)).map((port) => `127.0.0.1:${port}`);
    this.children = members.map((_, node) => {
      const places = { folder: join(folder, `${node}`), runDir: join(folder, `run-${node}`) };
      const options = { cluster: 'bench', members, node, key: 'the key of a benchmark', settings, ...places };
      return fork(new URL('member.js', import.meta.url), [JSON.stringify(options)], { stdio: 'ignore' });
    });
    await Promise.all(this.children.map(answerOf));
  }

  /** The CPU time of all members so far, in milliseconds. */
  get time(): number {
    return processorTime(this.children);
  }

  /** Returns the number of writes. */
  write(order: Order): Promise<number> {
    this.children[0]!.send(order);
    return answerOf(this.children[0]!);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await killAll(this.children);
  }
}

async function answerOf(child: ChildProcess): Promise<number> {
  const waiting = new AbortController();
  const ended = once(child, 'exit', waiting).then(() => Promise.reject(new Error('a member has ended')));
  const [answer] = await Promise.race([once(child, 'message'), ended]).finally(() => waiting.abort());
  return answer as number;
}
