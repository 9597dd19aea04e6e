// A member that serves the engine at the port of its second argument. It does not encrypt, because etcd does not
// either.
import { createServer } from 'node:http';
import { join, type JoinOptions } from '@coterie/member';
import { TOKEN, values } from './values.js';

const member = await join({
  ...(JSON.parse(process.argv[2]!) as JoinOptions),
  key: false,
  engines: [values],
});
// By default, Node.js closes a connection after five idle seconds, and a request that is sent at that moment fails.
createServer({ keepAliveTimeout: 0 }, member.http({ engines: [values], tokens: { full: TOKEN } })).listen(
  Number(process.argv[3]),
  '127.0.0.1',
);
