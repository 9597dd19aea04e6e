import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { killAll, launch, temporaryFolder, until } from '@coterie/test-support';
import { Redis } from 'ioredis';
import { freePorts } from '../locks/etcd.js';
import { NODES } from '../locks/service.js';
import { accountOf, nameOf, OPENING_BALANCE } from '../transactions/banks.js';
import { RANGE_ROWS, type Session, type Store } from './store.js';

const START_TIMEOUT_MS = 60_000;
const TRANSFER = `
local from, to = cjson.decode(redis.call('GET', KEYS[1])), cjson.decode(redis.call('GET', KEYS[2]))
from.balance, to.balance = from.balance - 1, to.balance + 1
redis.call('MSET', KEYS[1], cjson.encode(from), KEYS[2], cjson.encode(to))
return from.balance`;
/** Redis does not order its keys, so a sorted set lists the names of the accounts. */
const RANGE = `
return redis.call('MGET', unpack(redis.call('ZRANGE', 'names', '[' .. ARGV[1], '+', 'BYLEX', 'LIMIT', 0, ${RANGE_ROWS})))`;
const SUM = `
local sum = 0
for from = 0, redis.call('ZCARD', 'names') - 1, 1000 do
  for _, row in ipairs(redis.call('MGET', unpack(redis.call('ZRANGE', 'names', from, from + 999)))) do
    sum = sum + cjson.decode(row).balance
  end
end
return sum`;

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
    await first.zadd('names', ...numbers.flatMap((number) => [0, nameOf(number)]));
  }
  const load = (script: string) => first.script('LOAD', script) as Promise<string>;
  const [transfer, range, sum] = await Promise.all([load(TRANSFER), load(RANGE), load(SUM)]);
  assert.equal(await first.evalsha(sum, 0), accounts * OPENING_BALANCE);
  const sessionOf = (redis: Redis): Session => ({
    read: async (name) => JSON.parse((await redis.get(name))!) as unknown,
    range: async (from) =>
      ((await redis.evalsha(range, 0, from)) as string[]).map((row) => JSON.parse(row) as unknown),
    sum: () => redis.evalsha(sum, 0),
    transfer: (from, to) => Promise.all([redis.evalsha(transfer, 2, from, to), redis.wait(1, 0)]),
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
