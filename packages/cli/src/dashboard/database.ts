import { unlessHung } from '@coterie/cli-kit';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { showValue, typeName } from '@coterie/engine-confdb/internal';
import type { Listing } from '../../page/update.js';

/** Keys after which the list ends: each costs the daemon two requests. */
const MAX_KEYS = 10_000;
/** Characters of a value that the page shows. */
const MAX_VALUE_CHARS = 500;
/** Milliseconds in which everybody who asks gets the same answer. */
const FRESH = 1000;

/** Reads the whole database for the page, once for all who ask at the same time. */
export class DatabaseReader {
  private reading: Promise<Listing> | undefined;

  constructor(private readonly runDir: string) {}

  /** @throws CoterieError COTERIE_E_CLIENT_* */
  read(): Promise<Listing> {
    this.reading ??= unlessHung(this.runDir, (signal) => this.readAll(signal)).finally(() => {
      setTimeout(() => (this.reading = undefined), FRESH).unref();
    });
    return this.reading;
  }

  private async readAll(signal: AbortSignal): Promise<Listing> {
    const at = Date.now();
    const keys: Listing['keys'][number][] = [];
    for (const map of ['icmap', 'stats'] as const) {
      await using database = await ConfdbClient.connect({ runDir: this.runDir, map, signal });
      for await (const { key, value } of database.iterate()) {
        if (keys.length === MAX_KEYS) return { at, keys, more: true };
        keys.push({ key, type: typeName(value.type), value: shorten(showValue(value)) });
      }
    }
    return { at, keys, more: false };
  }
}

function shorten(text: string): string {
  return text.length <= MAX_VALUE_CHARS
    ? text
    : `${text.slice(0, MAX_VALUE_CHARS)}… (${text.length} characters)`;
}
