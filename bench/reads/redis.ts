import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { killAll, launch, temporaryFolder, until } from '@coterie/test-support';
import { Redis } from 'ioredis';
import { freePorts } from '../locks/etcd.js';
import { NODES } from '../locks/service.js';
import { accountOf, nameOf } from '../transactions/banks.js';
import type { Session, Store } from './store.js';

const START_TIMEOUT_MS = 60_000;
const TRANSFER = `
local from, to = cjson.decode(redis.call('GET', KEYS[1])), cjson.decode(redis.call('GET', KEYS[2]))
from.balance, to.balance = from.balance - 1, to.balance + 1
redis.call('MSET', KEYS[1], cjson.encode(from), KEYS[2], cjson.encode(to))
return from.balance`;

/** A primary and two replicas with `appendfsync always`. A transfer is a script, and then `WAIT 1`. */
export async function startRedis(parent: string, accounts: number): Promise<Store> {
  const folder = temporaryFolder('coterie-redis-', parent);
  const ports = await freePorts(NODES.length);
  const children = ports.map((port, at) => {
    mkdirSync(join(folder, `${at}`));
    return launch([
      ...[
        'redis-server',
        '--bind',
        '127.0.0.1',
        '--port',
        `${port}`,
        '--dir',
        join(folder, `${at}`),
        '--save',
        '',
      ],
      ...['--appendonly', 'yes', '--appendfsync', 'always', '--repl-diskless-sync-delay', '0'],
      ...(at === 0 ? [] : ['--replicaof', '127.0.0.1', `${ports[0]}`]),
    ] as [string, ...string[]]);
  });
  const connections: Redis[] = [];
  const connect = (): Redis => {
    connections.push(new Redis(ports[0]!, '127.0.0.1').on('error', () => undefined));
    return connections.at(-1)!;
  };
  const first = connect();
  await until(
    async () => (await first.info('replication')).match(/state=online/g)?.length === 2,
    'the replicas of Redis',
    START_TIMEOUT_MS,
  );
  for (let from = 0; from < accounts; from += 1000) {
    const numbers = Array.from({ length: Math.min(1000, accounts - from) }, (_, at) => from + at);
    await first.mset(new Map(numbers.map((number) => [nameOf(number), JSON.stringify(accountOf(number))])));
  }
  const script = (await first.script('LOAD', TRANSFER)) as string;
  const sessionOf = (redis: Redis): Session => ({
    read: async (name) => JSON.parse((await redis.get(name))!) as unknown,
    transfer: (from, to) => Promise.all([redis.evalsha(script, 2, from, to), redis.wait(1, 0)]),
  });
  const writers: Session[] = [];
  return {
    readers: { Redis: sessionOf(first) },
    async writers(count) {
      while (writers.length < count) writers.push(sessionOf(connect()));
      return writers.slice(0, count);
    },
    async [Symbol.asyncDispose]() {
      for (const redis of connections) redis.disconnect();
      await killAll(children);
      rmSync(folder, { recursive: true });
    },
  };
}
