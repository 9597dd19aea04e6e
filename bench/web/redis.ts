import type { Backend, ReplicaOptions } from '@coterie/test-support/web/backend';
import KeyvRedis from '@keyv/redis';
import { createAdapter } from '@socket.io/redis-adapter';
import { RedisStore as SessionStore } from 'connect-redis';
import { RedisStore as LimitStore } from 'rate-limit-redis';
import { createClient } from 'redis';

export async function connect({ peers }: ReplicaOptions): Promise<Backend> {
  const url = `redis://${peers[0]}`;
  const client = await createClient({ url }).connect();
  return {
    sessions: new SessionStore({ client }),
    limits: new LimitStore({ sendCommand: (...args) => client.sendCommand(args) }),
    cache: new KeyvRedis(url),
    adapter: createAdapter(client, await client.duplicate().connect()),
    close: () => client.close(),
  };
}
