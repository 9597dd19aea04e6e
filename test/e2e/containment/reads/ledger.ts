import { threadId } from 'node:worker_threads';
import { Cluster, Logger } from '@coterie/sdk';
import { defineEngine, table, type EngineTable } from '@coterie/sdk/define';

export const ACCOUNTS = 3000;

interface Account {
  balance: number;
  note: string;
}

interface Tables {
  readonly accounts: Pick<EngineTable<Account, number>, 'values' | 'size'>;
  readonly counts: Pick<EngineTable<number>, 'get'>;
}

/** In any consistent version, the balances add up to 0 and the table knows its size. */
function audit({ accounts, counts }: Tables): { sum: number; missing: number; transfers: number } {
  let [sum, missing] = [0, accounts.size];
  for (const { balance } of accounts.values()) [sum, missing] = [sum + balance, missing - 1];
  return { sum, missing, transfers: counts.get('transfers') ?? 0 };
}

function block(milliseconds: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
}

function spin(): never {
  for (;;);
}

export const ledger = defineEngine({
  name: 'ledger',
  durable: true,
  inject: { log: Logger, cluster: Cluster },
  tables: { accounts: table<Account, number>(), counts: table<number>() },
  commands: {
    /** Rows grow, shrink, come and go, so pages split and merge. */
    transfer({ accounts, counts }, from: number, to: number) {
      const transfers = (counts.get('transfers') ?? 0) + 1;
      for (const [id, amount] of [
        [from, -1],
        [to, 1],
      ] as const) {
        const balance = (accounts.get(id)?.balance ?? 0) + amount;
        if (balance === 0) accounts.delete(id);
        else accounts.set(id, { balance, note: 'é'.repeat(transfers % 700) });
      }
      counts.set('transfers', transfers);
      return transfers;
    },
    commandThread: () => threadId,
  },
  queries: {
    audit,
    transfers: ({ counts }) => counts.get('transfers') ?? 0,
    /** Reads its version again after a pause. */
    blocked: (tables, milliseconds: number) => [audit(tables), (block(milliseconds), audit(tables))] as const,
    thread: () => threadId,
    time: ({ now }) => now,
    endless: spin,
    endlessReport: spin,
    hangs: () => block(Infinity),
    exits: () => process.exit(1),
    leavesLoop: () => void setImmediate(spin),
    hasBug: ({ accounts }) => accounts.get(-1)!.balance,
    logs: ({ log }, text: string) => (log.warn(text), threadId),
    node: ({ cluster }) => [cluster.nodeId, threadId],
  },
  // A loaded test machine must not fail an audit.
  handlerTimeout: 1000,
  queryTimeout: { blocked: 120_000, endlessReport: 1500 },
});
