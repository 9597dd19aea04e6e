/* A replica with durable sessions and limiters, which runs the requests on its standard input. */
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';

export interface ReplicaOptions {
  readonly index: number;
  readonly peers: readonly string[];
  readonly folder: string;
  /** The checkout of Coterie to run. */
  readonly checkout: string;
}

const { index, peers, folder, checkout } = JSON.parse(process.argv[2]!) as ReplicaOptions;
const load = (path: string): Promise<unknown> => import(pathToFileURL(`${checkout}/dist/${path}.js`).href);
const { join } = (await load('index')) as typeof import('coterie');
const { EngineInspector } = (await load('sdk/define')) as typeof import('coterie/sdk/define');
const { web } = (await load('web/index')) as typeof import('coterie/web');
const { RateLimitStore } = (await load('web/rate-limit')) as typeof import('coterie/web/rate-limit');
const { SessionStore } = (await load('web/session')) as typeof import('coterie/web/session');
const member = await join({
  cluster: 'web',
  members: peers,
  node: index,
  key: false,
  engines: [web],
  folder,
});
await member.ready;
const sessions = new SessionStore(member);

async function hit(prefix: string, key: string): Promise<number> {
  const store = new RateLimitStore(member, { prefix, exact: true });
  store.init({ windowMs: 3_600_000, limit: 1000 });
  return (await store.increment(key)).totalHits;
}

const requests = {
  hit,
  async flood(name: string, prefixes: number, keys: number): Promise<void> {
    let at = 0;
    const send = async (): Promise<void> => {
      while (at < keys) await hit(`limiter ${at % prefixes}`, `${name}${at++}`.padEnd(200, '.'));
    };
    await Promise.all(Array.from({ length: 20 }, send));
  },
  logIn: (user: string) => sessions.set(user, { cookie: {} } as never),
  isLoggedIn: async (user: string) => (await sessions.get(user)) !== null,
  /** The bytes of the table `hits`. */
  async bytes(): Promise<number> {
    await using inspector = await EngineInspector.connect(web, member);
    const { items } = await inspector.rows('budgets');
    return (items.find(({ key }) => key === 'hits')!.row as { bytes: number }).bytes;
  },
};
export type Requests = typeof requests;

console.log('ready');
for await (const line of createInterface(process.stdin)) {
  const [name, ...args] = JSON.parse(line) as [keyof Requests, ...never[]];
  console.log(
    `answer ${JSON.stringify((await (requests[name] as () => Promise<unknown>)(...(args as []))) ?? null)}`,
  );
}
await member.close();
process.exit();
