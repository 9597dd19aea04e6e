import { CoterieError, type Codec } from '@coterie/sdk';
import { NEVER } from '../wire.js';
import type { Found } from './reading.js';

export interface Entry<T> {
  readonly value: T;
  /** The entry's version. Each change assigns a version that is higher than all earlier versions. */
  readonly version: number;
  /** When the entry was written, by the clock of the writing node. */
  readonly updated: Date;
  /** When the entry expires. Undefined if it never does. */
  readonly expires: Date | undefined;
  /**
   * True if the entry was read without quorum, in which case another partition may have changed it. Otherwise absent.
   */
  readonly stale?: true;
}

/** The error for an entry that this program's codec cannot decode. `set` and `delete` still work on that entry. */
export class UnreadableEntry extends CoterieError {
  /** @param bytes the value as it is stored */
  constructor(
    readonly table: string,
    readonly key: string,
    readonly version: number,
    readonly bytes: Uint8Array,
    reason: string,
  ) {
    super('COTERIE_E_CLIENT_PROTOCOL', `${table}: the value of ${JSON.stringify(key)}: ${reason}`);
  }
}

/** Decodes the entries of a table. */
export class Decoder<T> {
  private warned = false;

  constructor(
    private readonly table: string,
    readonly codec: Codec<T>,
    private readonly onUnreadable: ((error: UnreadableEntry) => void) | undefined,
  ) {}

  decode(
    key: string,
    { version, updated, expires, data }: Found,
    stale: boolean,
  ): Entry<T> | UnreadableEntry {
    const decoded = this.codec.decode(new DataView(data.buffer, data.byteOffset), 0, data.length);
    if (!decoded.ok) return new UnreadableEntry(this.table, key, version, data, decoded.reason);
    return {
      value: decoded.value,
      version,
      updated: new Date(updated),
      expires: expires === NEVER ? undefined : new Date(expires),
      ...(stale && { stale }),
    };
  }

  /**
   * Decodes an entry for a loop, which continues after an unreadable one. Reports such an entry and returns undefined.
   */
  decodeOrReport(key: string, found: Found, stale: boolean): Entry<T> | undefined {
    const entry = this.decode(key, found, stale);
    if (!(entry instanceof UnreadableEntry)) return entry;
    if (this.onUnreadable !== undefined) this.onUnreadable(entry);
    else if (!this.warned)
      process.emitWarning(`${entry.message}. Loops skip such entries: see the option onUnreadable.`, {
        code: entry.code,
      });
    this.warned = true;
    return undefined;
  }
}
