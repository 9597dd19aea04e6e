import type { Store as LimitStore } from 'express-rate-limit';
import type { Store } from 'express-session';
import type { ServerOptions } from 'socket.io';

export interface ReplicaOptions {
  /** The URL of a module whose `connect` returns a {@link Backend}. Its query may select a variant. */
  readonly backend: string;
  /** The addresses of the members, or that of a server. */
  readonly peers: readonly string[];
  /** The requests of one user in ten minutes. */
  readonly limit: number;
  readonly index: number;
  readonly port: number;
}

/** What the replicas of the application share their state through. */
export interface Backend {
  readonly sessions: Store;
  readonly limits: LimitStore;
  readonly cache: object;
  readonly adapter: ServerOptions['adapter'];
  close(): Promise<unknown>;
}
