/** A member with a table, which its parent drives through messages. The argument is {@link ReplicaOptions} as JSON. */
import { execFileSync } from 'node:child_process';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { join } from '@coterie/member';
import { retry } from './retry.js';

export interface ReplicaOptions {
  readonly node: number;
  readonly ports: readonly number[];
  readonly folder?: string | undefined;
  readonly runDir?: string;
  readonly durable: boolean;
  readonly settings?: { readonly totem: { readonly token: number } };
  /** Milliseconds by which its clock is wrong. */
  readonly clockError?: number;
}

const { ports, durable, clockError, ...options } = JSON.parse(process.argv[2]!) as ReplicaOptions;
const now = Reflect.get(Date, 'now');
Reflect.set(Date, 'now', () => now() + (clockError ?? 0));
process.once('disconnect', () => process.exit());

const member = await join({
  cluster: 'durable',
  key: 'a secret that only this test knows',
  members: Object.fromEntries(ports.map((port, i) => [i + 1, { ring0_addr: '127.0.0.1', ring0_port: port }])),
  log: (level, message) => console.log(level, message),
  // A worker has a Date of its own.
  ...(clockError === undefined ? {} : { thread: 'program' }),
  ...options,
});
const checkpoints = await CheckpointsClient.connect(member);
const table = await checkpoints.open('t', { durable });

const commands = {
  set: (key: string, size: number = 100) => table.set(key, Buffer.alloc(size, key)),
  inMemory: async () => (await checkpoints.open('memory', { durable: false })).set('k', Buffer.from('v')),
  /** Those with an intact value. */
  keys: async () => {
    await retry(() => table.get('', { fresh: true }));
    const keys: string[] = [];
    for await (const [key, { value }] of table)
      if (Buffer.alloc(value.length, key).equals(value)) keys.push(key);
    return keys;
  },
  /** What a child of this program has open. */
  filesOfChild: async () => execFileSync('ls', ['-l', '/proc/self/fd/'], { encoding: 'utf8' }),
  token: async () => {
    await using locks = await LocksClient.connect(member);
    return `${await locks.request('a', ({ fence }) => fence)}`;
  },
};
export type Commands = typeof commands;

process.on('message', ([id, name, ...args]: [number, keyof Commands, string, number]) => {
  commands[name](...args).then(
    (value) => process.send!({ id, value }),
    (error: Error) => process.send!({ id, error: error.message }),
  );
});
console.log('serves');
