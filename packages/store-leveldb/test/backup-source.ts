import {
  value,
  type Cluster,
  type CurrentRecords,
  type Database,
  type Logger,
  type Stability,
  type Storage,
} from '@coterie/sdk';
import { StreamServer } from '@coterie/test-support';
import type { Archive } from '../dist/archive/archive.js';
import { StoreEngine } from '../dist/engine.js';
import { LevelStores } from '../dist/stores.js';

export interface Source {
  /** The state folder. By default, the node has none. */
  readonly folder?: string;
  /** The keys of the node's runtime database. */
  readonly keys?: Readonly<Record<string, string>>;
  /** The records of the engine `rows`. By default, the key `a` has the value 1. */
  readonly rows?: CurrentRecords;
}

/** Returns the engine that serves the backups of node 1, which runs the engine `rows`. */
export function storeEngineOf({ folder, keys = {}, rows }: Source = {}): StoreEngine {
  const stores = new LevelStores({ folder } as Storage, {} as Logger);
  stores.open('rows', 1, rows ?? (() => [['a', Buffer.from('1')]]));
  const database: Pick<Database, 'get' | 'keys'> = {
    get: (key) => (key in keys ? value.string(keys[key]!) : undefined),
    keys: (prefix = '') => Object.keys(keys).filter((key) => key.startsWith(prefix)),
  };
  return new StoreEngine(
    stores,
    database as Database,
    { nodeId: 1 } as Cluster,
    {} as Stability,
    {} as Archive,
  );
}

/** Serves that engine to real clients. */
export function serveBackups(source?: Source): Promise<StreamServer> {
  const engine = storeEngineOf(source);
  return StreamServer.start({
    nodeId: 1,
    connect: () => true,
    request: (client, id) => engine[(['backup', 'next', 'omissions'] as const)[id]!](undefined, client),
    disconnect: () => undefined,
  });
}
