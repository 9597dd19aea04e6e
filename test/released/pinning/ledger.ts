/** The engine whose pin holds an archive, and a row that expires. Releases from 0.1.12 on store it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Member } from '@coterie/member';
import type * as Define from '@coterie/sdk/define';
import { ROOT, temporaryFolder, until } from '@coterie/test-support';
import { HOUR } from './engines.js';

const PATIENCE = 120_000;

export function defineLedger({ defineEngine, identity, table }: typeof Define) {
  return defineEngine({
    name: 'ledger',
    durable: true,
    // A busy machine must not fail a command.
    handlerTimeout: Infinity,
    tables: {
      accounts: table<{ balance: number; since: Date }>(),
      holds: table<{ until: number }>().expires('until', 'release'),
      notes: table<true>(),
    },
    expose: { auth: identity<{ id: string }>(), calls: ['spoil'] },
    internal: {
      release: ({ notes }, name: string) => void notes.set(`released ${name}`, true),
      remind: ({ notes }) => void notes.set('reminded', true),
    },
    commands: {
      hold({ holds, now }): void {
        holds.set('short', { until: now + HOUR / 2 });
        holds.set('long', { until: now + 24 * HOUR });
      },
      open({ accounts }): void {
        for (const name of ['a', 'b']) accounts.set(name, { balance: 10, since: new Date(5) });
      },
      time: ({ now }) => now,
      spoil({ accounts, after }): void {
        accounts.get('a')!.balance = 0;
        accounts.delete('b');
        after(24 * HOUR, 'remind');
      },
    },
    queries: {
      balances: ({ accounts }) => [...accounts.entries()].map(([name, { balance }]) => [name, balance]),
      holds: ({ holds, notes }) => [[...holds.keys()], [...notes.keys()]],
    },
  });
}

/** Opens two accounts, and lets an end user spoil them. Returns a moment between the two calls. */
export async function fillLedger(define: typeof Define, member: Member, stateDir: string): Promise<number> {
  await using ledger = define.use(defineLedger(define), member);
  await ledger.hold();
  // The archive shows no moment before its first backup, which follows the first write.
  const hasBackup = (): boolean =>
    readdirSync(stateDir, { recursive: true, encoding: 'utf8' }).some((path) =>
      /^archive\/ledger\/.*\.backup$/.test(path),
    );
  await until(hasBackup, () => 'the first backup', PATIENCE);
  await ledger.open();
  // The archive dates a call by its commit, which is later than the call's own `now`.
  const opened = await ledger.time();
  const isLater = async (): Promise<boolean> => (await ledger.time()) > opened;
  await until(isLater, () => 'a later moment', PATIENCE);
  await ledger.withOptions({ auth: { id: 'ada' } }).spoil();
  return opened;
}

async function coterie(...args: readonly string[]): Promise<string> {
  const command = [join(ROOT, 'packages/cli/bin/coterie.js'), ...args];
  return (await promisify(execFile)(process.execPath, command)).stdout;
}

const linesOf = (text: string): Record<string, unknown>[] =>
  text.match(/^.+$/gm)!.map((line) => JSON.parse(line) as Record<string, unknown>);

/** Reads the archive without a node. */
export async function checkArchive(folder: string, opened: number): Promise<void> {
  const from = ['--archive', folder];
  const file = join(temporaryFolder('coterie-pinned-'), 'accounts.jsonl');
  await coterie('export', 'ledger', 'accounts', file, '--at', new Date(opened).toISOString(), ...from);
  const row = { balance: 10, since: { $: 'Date', v: new Date(5).toISOString() } };
  assert.deepEqual(
    linesOf(readFileSync(file, 'utf8')),
    ['a', 'b'].map((key) => ({ key, row, shape: 0, table: 'ledger.accounts' })),
  );
  const changes = linesOf(await coterie('changes', 'ledger', 'accounts', '--user', 'ada', '--json', ...from));
  assert.deepEqual(
    changes.map(({ command, key, after }) => [
      command,
      key,
      (after as { balance: number } | undefined)?.balance,
    ]),
    [
      ['spoil', 'b', undefined],
      ['spoil', 'a', 0],
    ],
  );
}

/** @param runDir the folder of the member's socket, if the member has the archive and so can undo the pinned call */
export async function checkLedger(
  define: typeof Define,
  member: Member,
  opened: number,
  runDir?: string,
): Promise<void> {
  await using ledger = define.use(defineLedger(define), member, { timeout: PATIENCE });
  const hasExpired = async (): Promise<boolean> => (await ledger.holds())[1]!.length > 0;
  await until(hasExpired, () => 'an expiry', PATIENCE);
  assert.deepEqual(await ledger.holds(), [['long'], ['released short']]);
  assert.deepEqual(await ledger.balances(), [['a', 0]]);
  if (runDir === undefined) return;
  await using inspector = await define.EngineInspector.connect({ name: 'ledger' }, member);
  const timers = async (): Promise<number> => (await inspector.timers({ limit: 10 })).items.length;
  assert.equal(await timers(), 1);
  const calls = ['--user', 'ada', '--since', new Date(opened).toISOString()];
  await coterie('undo', 'ledger', ...calls, '--yes', '--run-dir', runDir);
  assert.deepEqual(await ledger.balances(), [
    ['a', 10],
    ['b', 10],
  ]);
  assert.equal(await timers(), 0);
}
