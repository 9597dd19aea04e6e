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
createServer(member.http({ engines: [values], tokens: { full: TOKEN } })).listen(
  Number(process.argv[3]),
  '127.0.0.1',
);
