import { setTimeout as sleep } from 'node:timers/promises';
import { keysInJson, type VerificationKey } from './jwt-keys.js';

/** Older keys may have been withdrawn, and are used only after a fetch has failed. */
const STALE_MS = 10 * 60_000;
/** A busy node fetches in the background before that, so that no request waits. */
const REFRESH_MS = 9 * 60_000;
/** While the issuer is down, its keys stay valid for this time since the last fetch. */
const MAX_AGE_MS = 24 * 3_600_000;
const FETCH_TIMEOUT_MS = 5000;
const MAX_SET_BYTES = 1024 * 1024;
/** The pause doubles with each fetch that fails or brings nothing new. */
const FIRST_PAUSE_MS = 1000;
const MAX_PAUSE_MS = { unchanged: 4000, failed: 60_000 };
/** An older failure does not show that the issuer is down. A busy node tries again within this time. */
const RECENT_FAILURE_MS = 1.5 * MAX_PAUSE_MS.failed;

type Listener = (outage: string | undefined) => void;

const sets = new Map<string, RemoteKeys>();
const listeners = new Set<Listener>();

/** Calls `listener` when a key set of this thread cannot be fetched, and with undefined when all can again. */
export function onKeyOutage(listener: Listener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** All users of a URL share its keys, so that these outlast a reload of other credentials. */
export function remoteKeys(url: URL): RemoteKeys {
  if (!sets.has(url.href)) sets.set(url.href, new RemoteKeys(url));
  return sets.get(url.href)!;
}

/** An issuer's key set. However many requests come, it has one fetch in flight, and pauses between fetches. */
export class RemoteKeys {
  /** Why the last fetch has failed. */
  outage: string | undefined;
  private keys: readonly VerificationKey[] = [];
  private text = '';
  private fetchedAt = -Infinity;
  private failedAt = -Infinity;
  private notBefore = -Infinity;
  private pauseMs = 0;
  /** The fetch that has not begun yet, and the last one that was planned. */
  private planned: Promise<void> | undefined;
  private last: Promise<void> = Promise.resolve();
  private unfinished = 0;

  constructor(private readonly url: URL) {}

  /**
   * Returns the keys that pass the test. That is none only if they were withdrawn, or if a fetch that began after this
   * call lacks them too.
   * @throws Error if the issuer cannot be asked
   */
  async find(fits: (key: VerificationKey) => boolean): Promise<readonly VerificationKey[]> {
    const found = (): readonly VerificationKey[] => (this.ageMs < MAX_AGE_MS ? this.keys.filter(fits) : []);
    const mayFetch = this.outage === undefined || this.notBefore - performance.now() <= FIRST_PAUSE_MS;
    if (found().length > 0) {
      if (this.ageMs > STALE_MS && performance.now() - this.failedAt > RECENT_FAILURE_MS)
        await (this.unfinished > 0 ? this.last : this.refresh());
      else if (this.ageMs > REFRESH_MS && this.unfinished === 0 && mayFetch) void this.refresh();
      return found();
    }
    if (this.unfinished > 0 && this.planned === undefined) await this.last;
    if (found().length === 0 && mayFetch) await this.refresh();
    if (found().length === 0 && this.outage !== undefined) throw new Error(this.outage);
    return found();
  }

  private get ageMs(): number {
    return performance.now() - this.fetchedAt;
  }

  private refresh(): Promise<void> {
    if (this.planned !== undefined) return this.planned;
    this.unfinished++;
    return (this.planned = this.last =
      this.last.then(async () => {
        const waitMs = this.notBefore - performance.now();
        if (waitMs > 0) await sleep(waitMs);
        this.planned = undefined;
        await this.fetch();
        this.unfinished--;
      }));
  }

  private async fetch(): Promise<void> {
    const { outage: before, text: known } = this;
    try {
      const text = await download(this.url);
      this.keys = keysInJson(JSON.parse(text), { mayBeEmpty: true });
      this.text = text;
      this.fetchedAt = performance.now();
      this.outage = undefined;
    } catch (error) {
      this.failedAt = performance.now();
      const { message, cause } = error as Error & { cause?: Error };
      this.outage = `the keys for JWTs cannot be fetched from ${this.url.origin}${this.url.pathname}: ${cause?.message || message}`;
    }
    const limitMs = this.outage === undefined ? MAX_PAUSE_MS.unchanged : MAX_PAUSE_MS.failed;
    const isNews = this.text !== known || (before === undefined) !== (this.outage === undefined);
    this.pauseMs = isNews ? FIRST_PAUSE_MS : Math.min(limitMs, 2 * this.pauseMs);
    this.notBefore = performance.now() + this.pauseMs;
    if (this.outage === before) return;
    const outage = Array.from(sets.values(), (set) => set.outage).find((each) => each !== undefined);
    for (const listener of listeners) listener(this.outage ?? outage);
  }
}

async function download(url: URL): Promise<string> {
  const signal = AbortSignal.timeout(FETCH_TIMEOUT_MS);
  const response = await fetch(url, {
    signal,
    redirect: 'manual',
    headers: { accept: 'application/json, application/jwk-set+json' },
  });
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    if ((bytes += chunk.length) > MAX_SET_BYTES) throw new Error('its answer is over 1 MiB');
    chunks.push(chunk);
  }
  if (response.status !== 200) throw new Error(`it has answered ${response.status}`);
  return new TextDecoder().decode(Buffer.concat(chunks));
}
