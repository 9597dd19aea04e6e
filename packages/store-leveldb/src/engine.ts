import {
  CsError,
  DurableStores,
  Request,
  ServiceEngine,
  empty,
  inject,
  raw,
  type Client,
  type Engine,
  type StoreRecord,
} from '@coterie/sdk';
import { backupParts } from './backup-format.js';
import type { LevelStores } from './stores.js';
import { SERVICE, StoreRequest } from './wire.js';

/** Bytes in one answer. */
const PAGE = 256 * 1024;

interface Backup {
  readonly parts: Iterator<Uint8Array, void>;
  /** What the last page has left of a part. */
  rest: Uint8Array;
}

/** Gives programs a backup. It comes from memory, so it has all that was acknowledged even if this node's disk lags. */
@ServiceEngine({ name: 'store', service: SERVICE })
export class StoreEngine implements Engine {
  constructor(@inject(DurableStores) private readonly stores: LevelStores) {}

  dump(): unknown {
    return { engines: [...this.stores.sources.keys()] };
  }

  @Request(StoreRequest.backup, empty, { flowControl: true })
  backup(_: undefined, client: Client): void {
    const snapshots = new Map<string, Iterable<StoreRecord>>();
    for (const [name, current] of this.stores.sources) {
      const records = current();
      if (records === undefined) return client.respond(StoreRequest.backup, CsError.TRY_AGAIN);
      snapshots.set(name, records);
    }
    client.state = { parts: backupParts(snapshots), rest: new Uint8Array() } satisfies Backup;
    client.respond(StoreRequest.backup, CsError.OK);
  }

  @Request(StoreRequest.next, empty)
  next(_: undefined, client: Client): void {
    const backup = client.state as Backup | undefined;
    if (backup === undefined) return client.respond(StoreRequest.next, CsError.BAD_HANDLE);
    const page = new Uint8Array(PAGE);
    let size = 0;
    while (size < PAGE) {
      if (backup.rest.length === 0) {
        const next = backup.parts.next();
        if (next.done) break;
        backup.rest = next.value;
      }
      const part = backup.rest.subarray(0, PAGE - size);
      page.set(part, size);
      size += part.length;
      backup.rest = backup.rest.subarray(part.length);
    }
    client.respond(StoreRequest.next, CsError.OK, raw, page.subarray(0, size));
  }
}
