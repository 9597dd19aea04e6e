import assert from 'node:assert/strict';
import { Random } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';

export const ACCOUNTS = ['a', 'b', 'c', 'd', 'e'];
const OPENING_BALANCE = 100;

export interface Account {
  balance: number;
  /** Each transfer appends itself, so a read reveals the order of all writes before it, as in Elle's list-append test. */
  transfers: number[];
  note?: string;
}
export type Seen = Record<string, Account>;
export type Bug = 'none' | 'throw' | 'loop' | 'large';

/** The second version moves other amounts, and has a field and an index more. */
export function bankOf(version: 1 | 2, durable: boolean) {
  const opened = (): Account => ({ balance: OPENING_BALANCE, transfers: [] });
  return defineEngine({
    name: 'bank',
    durable,
    handlerTimeout: 100,
    inject: { prng: Random },
    tables: {
      accounts: table<Account>({ indexes: version === 2 ? ['balance'] : [] }),
      blobs: table<string>(),
    },
    commands: {
      /** It only reads `witness`, which would show write skew. */
      transfer({ accounts, blobs, prng }, id: number, from: string, to: string, witness: string, bug: Bug) {
        const seen: Seen = Object.fromEntries(
          [from, to, witness].map((name) => [name, structuredClone(accounts.get(name) ?? opened())]),
        );
        const amount = version * (1 + prng.below(4));
        for (const name of [from, to]) {
          if (!accounts.has(name)) accounts.set(name, opened());
          const account = accounts.get(name)!;
          account.balance += name === from ? -amount : amount;
          account.transfers.push(id);
          if (version === 2) account.note = 'second';
          if (bug === 'throw') throw new Error('halfway');
          while (bug === 'loop');
        }
        if (bug === 'large') blobs.set('blob', `${id}`.padEnd(60_000));
        return { seen, amount };
      },
    },
    queries: {
      all({ accounts }): Seen {
        const rows = version === 2 ? accounts.by('balance').range() : accounts;
        return {
          ...Object.fromEntries(ACCOUNTS.map((name) => [name, opened()])),
          ...Object.fromEntries(rows),
        };
      },
    },
  });
}

export interface Operation {
  readonly id: number;
  /** Empty for a query. */
  readonly writes: readonly string[];
  /** -Infinity: it may see an earlier state. */
  readonly began: number;
  ended: number;
  outcome: 'ok' | 'no effect' | 'unknown';
  seen?: Seen;
  amount?: number;
}

/** Strict serialisability: the graph of write-write, write-read, read-write and real-time dependencies has no cycle (Adya). */
export function checkSerialisable(history: readonly Operation[], final: Seen): void {
  const edges = history.map(() => new Set<number>());
  const edge = (from: number | undefined, to: number | undefined): unknown =>
    from !== undefined && to !== undefined && from !== to && edges[from]!.add(to);
  const balances = new Map<string, number>();
  const balance = (name: string, version: number, value: number): void => {
    assert.equal(
      balances.get(`${name} ${version}`) ?? value,
      value,
      `two balances of ${name} after ${version} transfers`,
    );
    balances.set(`${name} ${version}`, value);
  };
  for (const [name, { transfers, balance: last }] of Object.entries(final)) {
    assert.equal(new Set(transfers).size, transfers.length, 'a transfer has run twice');
    transfers.forEach((id, at) => edge(transfers[at - 1], id));
    balance(name, transfers.length, last);
  }
  assert.equal(
    Object.values(final).reduce((sum, each) => sum + each.balance - OPENING_BALANCE, 0),
    0,
    'money is lost',
  );
  for (const { id, writes, outcome, seen = {}, amount = 0, ended } of history) {
    const applied = writes.filter((name) => final[name]!.transfers.includes(id)).length;
    assert.ok(
      (applied === 0 && outcome !== 'ok') || (applied === writes.length && outcome !== 'no effect'),
      `${id} is ${outcome}, and has made ${applied} writes`,
    );
    for (const [name, { transfers: read, balance: before }] of Object.entries(seen)) {
      const { transfers } = final[name]!;
      assert.deepEqual(read, transfers.slice(0, read.length), `${id} has read what was not committed`);
      edge(read.at(-1), id);
      edge(id, transfers[read.length]);
      balance(name, read.length, before);
      if (writes.includes(name))
        balance(name, read.length + 1, before + (name === writes[0] ? -amount : amount));
    }
    if (outcome === 'ok') for (const later of history) if (later.began > ended) edge(id, later.id);
  }
  const marks: ('open' | 'done')[] = [];
  const visit = (id: number): void => {
    assert.notEqual(marks[id], 'open', `${id} is in a cycle of dependencies`);
    if (marks[id] === 'done') return;
    marks[id] = 'open';
    edges[id]!.forEach(visit);
    marks[id] = 'done';
  };
  for (const { id } of history) visit(id);
}
