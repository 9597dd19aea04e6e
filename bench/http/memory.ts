import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { Crowd } from '@coterie/test-support/members/crowd';

const WARM_UP = 300;
const USERS = 1000;
const CERTIFICATE =
  'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench -addext subjectAltName=IP:127.0.0.1 -keyout -';

/** Prints what a node holds for each end user, after garbage collection. */
export async function memoryOfStreams(): Promise<void> {
  const pem = execFileSync('openssl', CERTIFICATE.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  await measure('a plain stream', 'addStreams');
  await measure('a plain stream over TLS', 'addStreams', pem);
  await measure('a remote client with four watches', 'addClients');
}

async function measure(title: string, add: 'addStreams' | 'addClients', pem?: string): Promise<void> {
  const execArgv = ['--expose-gc', '--max-semi-space-size=2'];
  const server = fork(new URL('memory-server.js', import.meta.url), [pem ?? ''], { execArgv });
  const [url] = (await once(server, 'message')) as [string];
  await using crowd = new Crowd(url, pem);
  const memoryAfter = async (users: number): Promise<NodeJS.MemoryUsage> => {
    if ((await crowd[add](users)) < users) throw new Error('the node has refused a user');
    server.send('measure');
    return ((await once(server, 'message')) as [NodeJS.MemoryUsage])[0];
  };
  const before = await memoryAfter(WARM_UP);
  const after = await memoryAfter(USERS);
  const kib = (kind: keyof NodeJS.MemoryUsage): number => (after[kind] - before[kind]) / USERS / 1024;
  console.log(
    `${title}: ${kib('heapUsed').toFixed(1)} KiB on the heap, ${(kib('rss') - kib('heapTotal')).toFixed(1)} KiB outside it`,
  );
  server.disconnect();
}
