import { Config, definePlugin, Logger, type Owner, provide } from '@coterie/sdk';
import { Pool, type PoolClient } from 'pg';
import { Postgres } from './index.js';

const CONNECT_TIMEOUT_MS = 5000;

/** Holds the pool. The pool connects on demand, so a node can start even while the database is down. */
class Connections {
  pool: Pool;

  constructor(
    private readonly config: Config,
    private readonly log: Logger,
  ) {
    this.pool = this.open();
    config.onReload(() => {
      const old = this.pool;
      this.pool = this.open();
      void old.end();
    });
  }

  async transaction<T>(owner: Owner, work: (client: PoolClient) => Promise<T>): Promise<T> {
    const client = await this.pool.connect();
    let isReleased = false;
    // Closing the connection makes the server roll back the open transaction.
    const release = (closes: boolean): void => {
      if (!isReleased) client.release(closes);
      isReleased = true;
    };
    const cancel = owner.onEnd(() => release(true));
    try {
      await client.query('begin');
      const result = await work(client);
      await client.query('commit');
      release(false);
      return result;
    } finally {
      cancel();
      release(true);
    }
  }

  private open(): Pool {
    const pool = new Pool({ ...this.config.section, connectionTimeoutMillis: CONNECT_TIMEOUT_MS });
    pool.on('error', ({ message }) => this.log.warn(`an idle connection has failed: ${message}`));
    // Ignore errors of a connection here, because the code that uses it receives the error from its next query.
    return pool.on('connect', (client) => client.on('error', () => undefined));
  }
}

export const plugin = definePlugin({
  provides: [
    provide(Postgres, {
      perProcess: true,
      inject: { config: Config, log: Logger },
      useFactory: ({ config, log }) => new Connections(config, log),
      forOwner: (connections, owner) => ({
        get pool() {
          return connections.pool;
        },
        transaction: (work) => connections.transaction(owner, work),
      }),
      stop: ({ pool }) => pool.end(),
    }),
  ],
});
