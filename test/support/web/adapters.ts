import { web } from '@coterie/web';
import { KeyvStore } from '@coterie/web/keyv';
import { RateLimitStore } from '@coterie/web/rate-limit';
import { SessionStore } from '@coterie/web/session';
import { createAdapter } from '@coterie/web/socket.io';
import { CpgClient } from '@coterie/engine-cpg/client';
import { join } from '@coterie/member';
import type { Backend, ReplicaOptions } from './backend.js';

export async function connect({ peers, index, backend }: ReplicaOptions): Promise<Backend> {
  const key = 'the key of a test cluster';
  const parent = new URL(backend).searchParams.get('folder');
  const folder = parent !== null && `${parent}/${index}`;
  const member = await join({ cluster: 'web', members: peers, node: index, key, folder, engines: [web] });
  await member.ready;
  return {
    sessions: new SessionStore(member),
    limits: new RateLimitStore(member, { exact: backend.endsWith('?exact') }),
    cache: new KeyvStore(member),
    adapter: await createAdapter(await CpgClient.connect(member)),
    close: () => member.close(),
  };
}
