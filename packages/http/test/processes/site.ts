import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, type Member } from '@coterie/member';
import type { Plugin } from '@coterie/sdk';
import { defineEngine, event, table } from '@coterie/sdk/define';
import { z } from 'zod';
import { notes } from './notes.js';

export const FULL = 'full-token-0123456789';
export const READ = 'read-token-0123456789';

const Tree = z.object({
  name: z.string().min(1),
  get children() {
    return z.array(Tree);
  },
});

export const counter = defineEngine({
  name: 'counter',
  tables: { sums: table<number>() },
  events: { added: event<string>() },
  internal: { reset: ({ sums }) => sums.clear() },
  schemas: { add: [z.string(), { type: 'integer', minimum: 1 }], plant: [Tree] },
  commands: {
    add({ sums, emit }, key: string, amount: number) {
      emit('added', key);
      return sums.set(key, (sums.get(key) ?? 0) + amount).get(key)!;
    },
    plant: (_, tree: z.infer<typeof Tree>) => tree.name,
    echo: (_, value: unknown) => value,
    refuse(_, fields: object) {
      throw Object.assign(new Error('refused'), fields);
    },
    bug: ({ sums }) => sums.get('none')!.toFixed(),
  },
  queries: {
    sum: ({ sums }, key: string) => sums.get(key) ?? 0,
    padded: ({ sums }, key: string) => `${sums.get(key) ?? 0}`.padEnd(500_000),
    rich: () => new Map([[1n, Buffer.from('hi')]]),
  },
});

export const OPTIONS = { engines: [counter], tokens: { full: FULL, read: READ } };

/** Members in this process, and the servers in front of them. */
export class Site {
  private readonly servers: Server[] = [];

  private constructor(readonly members: readonly Member[]) {}

  static async start(
    count: number,
    engines: readonly Plugin[] = [counter, notes],
    more: { thread?: 'worker' } = {},
  ): Promise<Site> {
    const settings = { quorum: { handover_timeout: 100 } };
    const members = await join.local(count, { engines, settings, log: () => undefined, ...more });
    await Promise.all(members.map(({ ready }) => ready));
    return new Site(members);
  }

  /** Returns its URL. */
  async serve(listener: RequestListener): Promise<string> {
    const server = createServer(listener).listen(0, '127.0.0.1');
    this.servers.push(server);
    await once(server, 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    for (const server of this.servers) server.close().closeAllConnections();
    await Promise.all(this.members.map((member) => member.close()));
  }
}
