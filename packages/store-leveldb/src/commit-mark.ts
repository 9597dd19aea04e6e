import { CoterieError, safeU64, type Storage } from '@coterie/sdk';
import { decode, encode } from './format.js';

/** Milliseconds between two writes of the mark. */
const INTERVAL = 1000;

/**
 * A file beside a store with the number of a recent commit. A store that was deleted, or has lost the end of its log,
 * is consistent in itself. Only the mark shows that it has lost commits.
 */
export class CommitMark {
  private latest = 0;
  private saved = 0;
  private saving = Promise.resolve();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly storage: Pick<Storage, 'read' | 'save'>,
    private readonly file: string,
  ) {}

  /** 0: there was no commit. @throws CoterieError COTERIE_E_STATE_IO */
  read(): number {
    try {
      const bytes = this.storage.read(this.file);
      return bytes === undefined ? 0 : (decode(safeU64, bytes) ?? 1);
    } catch (cause) {
      throw new CoterieError('COTERIE_E_STATE_IO', (cause as Error).message, { cause });
    }
  }

  /** Resolves when the disk has a mark: this one, if it had none. */
  async ensure(commit: number): Promise<void> {
    if (this.read() === 0) await this.storage.save(this.file, encode(safeU64, commit));
  }

  committed(commit: number): void {
    this.latest = commit;
    if (this.saved === 0) void this.flush();
    else this.timer ??= setTimeout(() => void this.flush(), INTERVAL).unref();
  }

  flush(): Promise<void> {
    clearTimeout(this.timer);
    this.timer = undefined;
    if (this.saved === this.latest) return this.saving;
    this.saved = this.latest;
    // An old mark does no harm, and the next commit reports a failing disk.
    this.saving = this.storage.save(this.file, encode(safeU64, this.latest)).catch(() => undefined);
    return this.saving;
  }
}
