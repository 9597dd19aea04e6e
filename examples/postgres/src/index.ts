import { token } from '@coterie/sdk';
import type { Pool, PoolClient } from 'pg';

/** Access to PostgreSQL. This service performs I/O, so use it in actions and other services, but never in a command. */
export interface Postgres {
  /** The connection pool of this process. A reload replaces the pool, so do not keep a reference to it. */
  readonly pool: Pool;
  /**
   * Runs `work` in a transaction, and commits if `work` resolves. The transaction is rolled back if `work` rejects, or
   * if the service's owner ends first, for example because an attempt of an action times out.
   */
  transaction<T>(work: (client: PoolClient) => Promise<T>): Promise<T>;
}

export const Postgres = token<Postgres>('@acme/postgres/Postgres', '@acme/postgres');
