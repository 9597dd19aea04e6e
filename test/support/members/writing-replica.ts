import { createInterface } from 'node:readline';
import { now } from '../index.js';
import { joining, type MemberProgram } from './member-program.js';

/** The module `ledger.mjs`, which the replicas import. Its tables are in memory. */
export const LEDGER = `
import { defineEngine, table } from '@coterie/sdk/define';
const engine = (name) => defineEngine({
  name,
  durable: false,
  tables: { rows: table() },
  commands: { add: ({ rows }, key) => void rows.set(key, 1), all: ({ rows }) => [...rows.keys()] },
});
export const [ledger, added] = [engine('ledger'), engine('added')];`;

export interface Features {
  /** The replica also has the engine `added`, and writes to both in turn. */
  readonly added?: boolean | undefined;
  /** The replica holds a lock of its own, and asks for those of all others. */
  readonly locks?: boolean | undefined;
}

/** The holder is busy for 40 ms at a time, as a program that serves requests. */
const LOCKS = `
const locks = await LocksClient.connect(member);
void locks.lead(name, async (signal) => {
  console.log('holds', now());
  await new Promise((resolve) => signal.addEventListener('abort', resolve));
  console.log('loses', now());
});
setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40), 50);
const asked = new Set([name]);
void repeat(async () => {
  for (const { name } of (await locks.query()).held.filter(({ name }) => !asked.has(name))) {
    asked.add(name);
    const ask = locks.request(name, () => console.log('gets', name, now()));
    void ask.catch(() => undefined).then(() => asked.delete(name));
  }
}, 200);`;

const WRITE_INTERVAL_MS = 20;

/** The code of a replica that writes all the time, and lists the tables for each line of input. */
export function writingProgram(name: string, options: object, features: Features = {}): string {
  return `
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { ledger, added } from './ledger.mjs';
const [name, engines] = ['${name}', [ledger, ${features.added ? 'added' : ''}]];
const now = () => Number(process.hrtime.bigint()) / 1e6;
const log = (level, message) => console.error(now().toFixed(), level, message);
console.log('listens');
${joining({ folder: undefined, ...options }).replace(/}\);\n$/, ', engines, log });')}
const repeat = async (work, pause) => {
  for (let i = 0; ; await delay(pause)) await work(i++).catch((error) => log('program', error.message));
};
let last;
void repeat(async () => {
  const state = \`is \${member.nodeId} \${(await member.health()).ready}\`;
  if (state !== last) console.log((last = state));
}, 100);
// Each node of this process begins without quorum, and has a connection of its own.
void repeat(async () => {
  let had = false;
  for await (const { quorate } of (await QuorumClient.connect(member)).watch()) {
    if (had && !quorate) console.log('lost quorum');
    had = quorate;
  }
}, 20);
createInterface(process.stdin).on('line', async () =>
  console.log('has', ...(await Promise.all(engines.map((engine) => member.use(engine).all()))).flat()));
await member.ready;
${features.locks ? LOCKS : ''}
void repeat(async (i) => {
  const engine = engines[i % engines.length];
  const key = [engine.name, name, i].join('/');
  await member.use(engine).add(key);
  console.log('wrote', key, now());
}, ${WRITE_INTERVAL_MS});`;
}

/** What a process of {@link writingProgram} has reported. */
export class WritingReplica {
  /** The acknowledged writes, with the times of their answers. */
  readonly writes: { readonly key: string; readonly at: number }[] = [];
  /** The times at which it has held its own lock. */
  readonly terms: { readonly from: number; to: number }[] = [];
  /** The locks of others that it has got. */
  readonly grants: { readonly lock: string; readonly at: number }[] = [];
  listensSince = Infinity;
  nodeId = 0;
  ready = false;
  lostQuorum = false;
  /** When it was sent a signal. */
  signalledAt = Infinity;
  rows: ReadonlySet<string> | undefined;

  constructor(
    readonly host: number,
    readonly name: string,
    readonly program: MemberProgram,
  ) {
    createInterface(program.child.stdout!).on('line', (line) => {
      const [kind, ...words] = line.split(' ');
      if (kind === 'wrote') this.writes.push({ key: words[0]!, at: Number(words[1]) });
      else if (kind === 'is') [this.nodeId, this.ready] = [Number(words[0]), words[1] === 'true'];
      else if (kind === 'has') this.rows = new Set(words);
      else if (kind === 'listens') this.listensSince = now();
      else if (kind === 'lost') this.lostQuorum = true;
      else if (kind === 'holds') this.terms.push({ from: Number(words[0]), to: Infinity });
      else if (kind === 'loses') this.terms.at(-1)!.to = Number(words[0]);
      else if (kind === 'gets') this.grants.push({ lock: words[0]!, at: Number(words[1]) });
    });
  }

  /** The lines of its member's log. */
  get log(): string {
    return this.program.said.replace(/^(wrote|has) .*\n/gm, '');
  }
}
