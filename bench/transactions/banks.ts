import { readFileSync } from 'node:fs';
import { defineEngine, table } from '@coterie/sdk/define';

export const OPENING_BALANCE = 1000;
export const nameOf = (number: number): string => `account-${number}`;

interface Account {
  balance: number;
  owner: string;
  currency: string;
  opened: number;
}
type Accounts = Pick<Map<string, Account>, 'get'> & { set(name: string, account: Account): unknown };

function open(accounts: Accounts, from: number, to: number): void {
  for (let number = from; number < to; number++) accounts.set(nameOf(number), accountOf(number));
}

export function accountOf(number: number): Account {
  return {
    balance: OPENING_BALANCE,
    owner: `customer-${(number * 7919) % 1_000_003}`,
    currency: 'EUR',
    opened: 1_700_000_000_000 + number,
  };
}

function transfer(accounts: Accounts, from: string, to: string, amount: number): number {
  accounts.get(to)!.balance += amount;
  return (accounts.get(from)!.balance -= amount);
}

/**
 * The longest time between two turns of the event loop of the thread that runs the engine: in CPU time, and on the
 * clock.
 */
let longest = { cpuMs: 0, wallMs: 0 };
if (process.env['BANK_TURNS'] !== undefined) {
  const read = () => ({
    cpuMs: parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1')) / 1e6,
    wallMs: performance.now(),
  });
  let last: typeof longest | undefined;
  setInterval(() => {
    const now = read();
    for (const key of ['cpuMs', 'wallMs'] as const)
      longest[key] = Math.max(longest[key], now[key] - (last ?? now)[key]);
    last = now;
  }, 5).unref();
}

const withLimit = {
  up: (account: Account) => ({ ...account, limit: 0 }),
  down: ({ limit: _, ...account }: Account & { limit: number }) => account,
  keeps: ['owner'],
};

export const bank = defineEngine({
  name: 'bank',
  durable: true,
  tables: {
    accounts: table<Account>(
      process.env['BANK_RELEASE'] === '2' ? { indexes: ['owner'], migrations: [withLimit] } : {},
    ),
  },
  commands: {
    open: ({ accounts }, from: number, to: number) => open(accounts, from, to),
    transfer: ({ accounts }, from: string, to: string, amount: number) =>
      transfer(accounts, from, to, amount),
    // A query would run in another thread.
    longestTurn() {
      const found = longest;
      longest = { cpuMs: 0, wallMs: 0 };
      return found;
    },
  },
  queries: {
    ownedBy: ({ accounts }, owner: string) => accounts.by('owner').get(owner),
    account: ({ accounts }, name: string) => accounts.get(name),
    page: ({ accounts }, from: string, limit: number) => [...accounts.entries({ gte: from, limit })],
    total({ accounts }) {
      let sum = 0;
      for (const { balance } of accounts.values()) sum += balance;
      return sum;
    },
    totalOfField({ accounts }) {
      let sum = 0;
      for (const { balance } of accounts.values({ fields: ['balance'] })) sum += balance;
      return sum;
    },
  },
  queryTimeout: { total: 60_000, totalOfField: 60_000 },
});
