import { ConfdbClient } from '@coterie/engine-confdb/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { empty, value } from '@coterie/sdk';
import { connect, type DaemonOptions } from '@coterie/sdk/client';
import { use } from '@coterie/sdk/define';
import { DOWN, STATE_KEYS, statusOf, type Status } from '../driver.js';
import {
  LedgerRequest,
  SERVICE,
  Value,
  Values,
  definedLedger,
  isDefined,
  type LedgerClient,
  type LedgerKind,
} from '../ledger.js';

const CALL_TIMEOUT_MS = 5000;
const START_TIMEOUT_MS = 90_000;
const DEFINITION = definedLedger(false);

/** Calls of programs on one node, each on a connection of its own. Undefined: a call has failed. */
export class Calls {
  constructor(
    readonly runDir: string,
    private readonly kind: LedgerKind,
  ) {}

  async status(): Promise<Status> {
    const status = await this.connected(
      (daemon) => ConfdbClient.connect(daemon),
      async (database) => {
        const keys = new Map<string, unknown>();
        for await (const entry of database.iterate(STATE_KEYS)) keys.set(entry.key, entry.value.value);
        return statusOf((key) => keys.get(STATE_KEYS + key));
      },
    );
    return status ?? DOWN;
  }

  /** As `member.force()`. */
  async force(): Promise<void> {
    await this.connected(
      (daemon) => ConfdbClient.connect(daemon),
      (database) => database.set('runtime.force_state', value.string('yes')),
    );
  }

  /** The length of the nodelist. */
  listed(): Promise<number | undefined> {
    return this.connected(
      (daemon) => ConfdbClient.connect(daemon),
      async (database) => {
        let nodes = 0;
        for await (const { key } of database.iterate('nodelist.node.'))
          nodes += Number(key.endsWith('.nodeid'));
        return nodes;
      },
    );
  }

  /** @param signal closes the client */
  client(signal: AbortSignal): LedgerClient {
    const client = use(DEFINITION, { runDir: this.runDir, wait: START_TIMEOUT_MS, signal });
    signal.addEventListener('abort', () => void client.close());
    return client;
  }

  lock(): Promise<bigint | undefined> {
    return this.connected(
      (daemon) => LocksClient.connect(daemon),
      (locks) => locks.request('turn', ({ fence }) => fence),
    );
  }

  /** Only `all` returns values. */
  ledger(name: keyof typeof LedgerRequest, ...args: string[]): Promise<readonly string[] | undefined> {
    if (isDefined(this.kind)) return this.defined(name, ...args);
    return this.connected(
      (daemon) => connect({ ...daemon, service: SERVICE }),
      async (connection) => {
        if (name === 'all') return connection.call(LedgerRequest.all, empty, undefined, Values);
        if (name === 'add') await connection.call(LedgerRequest.add, Value, args[0]!, empty);
        else await connection.call(LedgerRequest.fail, empty, undefined, empty);
        return [];
      },
    );
  }

  defined(name: string, ...args: string[]): Promise<readonly string[] | undefined> {
    return this.connected(
      async ({ runDir }) => use(DEFINITION, { runDir }),
      async (ledger) => ((await ledger.call(name, ...args)) ?? []) as string[],
    );
  }

  private async connected<C extends AsyncDisposable, T>(
    open: (daemon: DaemonOptions & { runDir: string }) => Promise<C>,
    call: (client: C) => Promise<T>,
  ): Promise<T | undefined> {
    const timeout = new AbortController();
    const { signal } = timeout;
    const timer = setTimeout(() => timeout.abort(), CALL_TIMEOUT_MS);
    const late = new Promise<undefined>((resolve) =>
      signal.addEventListener('abort', () => resolve(undefined)),
    );
    try {
      await using client = await open({ runDir: this.runDir, wait: 0, signal });
      return await Promise.race([call(client), late]);
    } catch {
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  }
}
