import { token } from '@coterie/sdk';
import type { Pool, PoolClient } from 'pg';

/** It does I/O, so it is for actions and other services, and never for a command. */
export interface Postgres {
  /** The pool of this process. A reload replaces it, so do not keep it. */
  readonly pool: Pool;
  /** Commits if `work` resolves. It is rolled back if its user ends first, such as an attempt that times out. */
  transaction<T>(work: (client: PoolClient) => Promise<T>): Promise<T>;
}

export const Postgres = token<Postgres>('@acme/postgres/Postgres', '@acme/postgres');
