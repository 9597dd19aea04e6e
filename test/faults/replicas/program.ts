/** A replica under load. It reports each call as a line of JSON, and takes orders from its input. Its argument is a {@link Plan}. */
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { Operation } from './history.js';

export interface Plan {
  /** Unique among all processes of a scenario. */
  readonly name: string;
  /** The built checkout whose member and clients run. */
  readonly project: string;
  readonly options: import('@coterie/member').JoinOptions;
  readonly durable: boolean;
  /** It also runs the engine of `ledger.ts`, and writes to its tables. */
  readonly ledger: boolean;
}

/** An acknowledged call of the ledger. */
export interface Booking {
  readonly start: number;
  readonly text: string;
  readonly number: number;
}

export type Order =
  | { readonly kind: 'fill'; readonly megabytes: number }
  | { readonly kind: 'audit' }
  | { readonly kind: 'hold' }
  /** Its answer follows all earlier reports. */
  | { readonly kind: 'flush' };

export interface Audit {
  readonly start: number;
  readonly end: number;
  readonly entries: Record<string, { value: string; version: number }>;
  /** The intact entries of `fill`. */
  readonly megabytes: number;
  readonly ledger: readonly (readonly [text: string, number: number])[];
}

export type Report =
  | { readonly kind: 'booked'; readonly booking: Booking }
  | { readonly kind: 'joined' | 'lock lost' }
  | { readonly kind: 'call'; readonly id: number; readonly operation: Operation }
  | { readonly kind: 'ring'; readonly members: readonly number[] }
  | { readonly kind: 'answer'; readonly answer: unknown };

/** Milliseconds between two rounds of the load. */
const PERIOD = 250;
const MEGABYTE = 1_000_000;

const { name: by, project, options, durable, ledger: hasLedger } = JSON.parse(process.argv[2]!) as Plan;
const load = <T>(path: string): Promise<T> => import(`${project}/packages/${path}/index.js`) as Promise<T>;
const { join } = await load<typeof import('@coterie/member')>('member/dist');
const { CheckpointsClient } = await load<typeof import('@coterie/engine-checkpoints/client')>(
  'engine-checkpoints/dist/client',
);
const { LocksClient } = await load<typeof import('@coterie/engine-locks/client')>('engine-locks/dist/client');
const { QuorumClient } = (await import(
  `${project}/packages/engine-quorum/dist/client.js`
)) as typeof import('@coterie/engine-quorum/client');

const now = (): number => Number(process.hrtime.bigint()) / 1e6;
const report = (what: Report): void => console.log(JSON.stringify(what));
/** All replicas begin a round at the same time. So their calls conflict, and the token rests between rounds. */
const nextRound = (): Promise<void> => delay(PERIOD - (now() % PERIOD));
let calls = 0;

// The member's thread imports the same URL, so both define the engine with the SDK of `project`.
const ledgerUrl = new URL(`./ledger.js?${new URLSearchParams({ project }).toString()}`, import.meta.url);
const member = await join({
  ...options,
  ...(hasLedger && { engines: [ledgerUrl] }),
  log: (...line) => console.error(now().toFixed(), JSON.stringify(line)),
});
report({ kind: 'joined' });

const open = (client: Awaited<ReturnType<typeof CheckpointsClient.connect>>, name: string) =>
  client.open(name, { durable: durable === true });
type Table = Awaited<ReturnType<typeof open>>;

/** Repeats work that a change of the cluster has interrupted. */
async function persist<T>(work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      console.error(now().toFixed(), String(error));
      await nextRound();
    }
  }
}

async function write(table: Table, key: string, ifVersion?: number): Promise<void> {
  const id = calls++;
  const operation = { kind: 'write', by, key, value: `${by}/${id}`, ifVersion, start: now() } as const;
  report({ kind: 'call', id, operation });
  const version = await table.set(
    key,
    Buffer.from(operation.value),
    ifVersion === undefined ? {} : { ifVersion },
  );
  report({ kind: 'call', id, operation: { ...operation, version, end: now() } });
}

async function read(table: Table, key: string): Promise<number> {
  const start = now();
  const entry = await table.get(key, { fresh: true });
  const found = { value: entry && Buffer.from(entry.value).toString(), version: entry?.version ?? 0 };
  report({ kind: 'call', id: calls++, operation: { kind: 'read', by, key, start, end: now(), ...found } });
  return found.version;
}

void persist(async () => {
  await using client = await CheckpointsClient.connect(member);
  const table = await open(client, 'load');
  for (;;) {
    await write(table, `${by}/${calls}`);
    await write(table, 'register', await read(table, 'register'));
    await nextRound();
  }
});

void persist(async () => {
  await using quorum = await QuorumClient.connect(member);
  for await (const { members } of quorum.watch()) report({ kind: 'ring', members });
});

void persist(async () => {
  await using locks = await LocksClient.connect(member);
  for (;;) {
    const start = now();
    await locks.request('turn', ({ fence }) =>
      report({
        kind: 'call',
        id: calls++,
        operation: { kind: 'grant', by, start, end: now(), fence: `${fence}` },
      }),
    );
    await nextRound();
  }
});

async function openLedger() {
  const { ledger } = (await import(ledgerUrl.href)) as typeof import('./ledger.js');
  const { use } = await load<typeof import('@coterie/sdk/define')>('sdk/dist/define');
  return use(ledger, member);
}

const ledger = hasLedger ? await openLedger() : undefined;

if (ledger !== undefined)
  void persist(async () => {
    for (;;) {
      const [start, text] = [now(), `${by}/${calls++}`];
      report({ kind: 'booked', booking: { start, text, number: await ledger.book(text) } });
      await nextRound();
    }
  });

async function fill(megabytes: number): Promise<void> {
  for (let i = 0; i < megabytes;) {
    await persist(async () => {
      await using client = await CheckpointsClient.connect(member);
      const table = await open(client, 'bulk');
      for (; i < megabytes; i++) await table.set(`${i}`, Buffer.alloc(MEGABYTE, i));
    });
  }
}

async function audit(): Promise<Audit> {
  await using client = await CheckpointsClient.connect(member);
  const [table, bulk] = [await open(client, 'load'), await open(client, 'bulk')];
  const start = now();
  await table.get('register', { fresh: true });
  const entries: Audit['entries'] = {};
  for await (const [key, { value, version }] of table)
    entries[key] = { value: Buffer.from(value).toString(), version };
  let megabytes = 0;
  for await (const [key, { value }] of bulk)
    if (Buffer.alloc(MEGABYTE, Number(key)).equals(value)) megabytes++;
  const end = now();
  // A command, so that it sees all earlier ones.
  return { start, end, entries, megabytes, ledger: (await ledger?.audit()) ?? [] };
}

/** Takes a lock for good. False: another program has it. */
async function hold(): Promise<boolean> {
  const locks = await LocksClient.connect(member);
  const lock = await locks.acquire('held', { ifAvailable: true });
  lock?.signal.addEventListener('abort', () => report({ kind: 'lock lost' }));
  return lock !== undefined;
}

async function execute(order: Order): Promise<unknown> {
  if (order.kind === 'fill') return fill(order.megabytes);
  if (order.kind === 'audit') return audit();
  return order.kind === 'hold' ? hold() : true;
}

for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line) as Order;
  const answer = await persist(() => execute(order));
  report({ kind: 'answer', answer });
}
