import type { Codec } from '../codec/codec.js';
import type { Agreement } from '../ports/agreement.js';
import type { Durability } from '../ports/durability.js';
import type { DurableStore, StoreRecord } from '../ports/durable-stores.js';
import { DurableDiff, type Keyed } from './durable-diff.js';
import { HEAD_KEY, Head } from './durable-format.js';

export const WRITE_RETRY_MS = 1000;

type Done = (error?: Error) => void;

/** Writes to one store, one job at a time. So no commit replaces a state before its backup is on the disk. */
export class StoreWriter<T> {
  diff = new DurableDiff<T>();
  /** Whether the files were lost or have fallen too far behind, and no commit has replaced them yet. */
  private lost = false;
  private readonly jobs: (() => void)[] = [];

  /** @param retrying called with the error before a job is retried, and without one when the job has succeeded */
  constructor(
    private readonly store: DurableStore,
    private readonly port: Durability,
    private readonly agreement: Pick<Agreement, 'work'>,
    private readonly retrying: Done,
    private readonly release?: (entry: T) => void,
  ) {}

  /** Returns whether the files were lost, in which case the next commit needs all entries. */
  checkLost(): boolean {
    return (this.lost ||= this.store.lost?.() === true);
  }

  /** @param entries an array of all entries, or a map of those that have changed since the last commit */
  commit(head: Head, entries: Keyed<T>[] | Map<string, T | undefined>, codec: Codec<T>, done: Done): void {
    const whole = this.lost && Array.isArray(entries);
    this.enqueue(() => {
      const steps = this.fill(head, entries, codec, whole, (error) => {
        if (error === undefined) {
          this.diff.committed(this.release);
          this.lost &&= !whole;
        } else this.lost ||= this.diff.isOvergrown;
        this.next();
        done(error);
      });
      if (steps.next().done !== true) this.agreement.work(() => steps.next().done !== true);
    });
  }

  /** Queues a backup and returns its file name. Returns undefined if the store does not support backups. */
  setAside(label: string, records: () => Iterable<StoreRecord>): string | undefined {
    if (this.store.setAside === undefined) return undefined;
    const file = this.port.file(`${label}.backup`);
    const written = (): void => this.port.log.info(`has set its former durable state aside, in ${file}`);
    this.persist((done) => this.store.setAside!(file, records(), done), written);
    return file;
  }

  erase(then: () => void): void {
    this.persist((done) => this.store.batch(true).commit(done), then);
  }

  private *fill(
    head: Head,
    entries: Keyed<T>[] | Map<string, T | undefined>,
    codec: Codec<T>,
    whole: boolean,
    done: Done,
  ): Generator<undefined, void> {
    if (whole) this.diff = new DurableDiff();
    if (Array.isArray(entries)) yield* this.diff.compare(entries, this.release);
    else this.diff.take(entries);
    const batch = this.store.batch(whole);
    yield* this.diff.fill(batch, codec);
    batch.put(HEAD_KEY, this.diff.encoded(Head, head));
    batch.commit((error) => this.port.run(() => done(error)));
  }

  /** Retries `write` until it succeeds. */
  private persist(write: (done: Done) => void, then: () => void): void {
    const { port } = this;
    const ended = (error: Error | undefined): void => {
      this.retrying(error);
      if (error !== undefined) return port.timer(attempt).start(WRITE_RETRY_MS);
      this.next();
      then();
    };
    const attempt = (): void => write((error) => port.run(() => ended(error)));
    this.enqueue(attempt);
  }

  private enqueue(job: () => void): void {
    if (this.jobs.push(job) === 1) job();
  }

  private next(): void {
    this.jobs.shift();
    this.jobs[0]?.();
  }
}
