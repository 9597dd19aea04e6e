/** One connection to a product that holds the accounts. */
export interface Session {
  read(name: string): Promise<unknown>;
  /** The 50 accounts from this name on. */
  range(from: string): Promise<unknown>;
  sum(): Promise<unknown>;
  /** The same sum, from a query that names the field which it needs. */
  sumOfField?(): Promise<unknown>;
  /** Resolves when two of three nodes have it on their disks, or for Redis when one replica has received it. */
  transfer(from: string, to: string): Promise<unknown>;
}

/** Three durable copies on this machine. */
export interface Store extends AsyncDisposable {
  /** The ways to read, by the name of their column. */
  readonly readers: Readonly<Record<string, Session>>;
  /**
   * Returns a session for each of so many concurrent writers. With `onAllNodes`, they use every node that accepts writes,
   * which in Redis and PostgreSQL is only the primary.
   */
  writers(count: number, options?: { onAllNodes: boolean }): Promise<readonly Session[]>;
}

export const RANGE_ROWS = 50;
