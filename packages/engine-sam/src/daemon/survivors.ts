import type { Logger, ProcessIdentity, Storage } from '@coterie/sdk';

const FILE = 'sam.json';

/** A process that was running when the file was written. */
export interface Survivor extends ProcessIdentity {
  readonly name: string;
  readonly instance: number;
  /** The section of its configuration at that time, as text. */
  readonly section: string;
}

/** The processes of an earlier daemon. They may still run, even if that daemon was killed. */
export class Survivors {
  /** Settles when the last write has finished or failed. */
  written: Promise<void> = Promise.resolve();

  constructor(
    private readonly storage: Storage,
    private readonly log: Logger,
  ) {}

  read(): Survivor[] {
    try {
      const bytes = this.storage.read(FILE);
      if (bytes === undefined) return [];
      const known: unknown = JSON.parse(Buffer.from(bytes).toString());
      if (Array.isArray(known) && known.every(isSurvivor)) return known;
      throw new TypeError('it is not a list of processes');
    } catch (error) {
      this.log.error(
        `${FILE} cannot be used, so processes of an earlier daemon may still run: ${String(error)}`,
      );
      return [];
    }
  }

  /** Writes the list. If that fails, a later daemon cannot find these processes, but they need not end for that. */
  write(survivors: readonly Survivor[]): void {
    const writing = this.storage.save(FILE, Buffer.from(JSON.stringify(survivors)));
    this.written = writing.catch((error: unknown) =>
      this.log.error(`a later daemon will not find the processes that run now: ${String(error)}`),
    );
  }
}

function isSurvivor(value: unknown): value is Survivor {
  if (typeof value !== 'object' || value === null) return false;
  const { pid, birth, name, instance, section, keeper } = value as Record<string, unknown>;
  return (
    // Process 1 must not get a signal, and negative numbers stand for groups.
    Number.isSafeInteger(pid) &&
    (pid as number) > 1 &&
    typeof birth === 'string' &&
    (keeper === undefined || typeof keeper === 'string') &&
    typeof name === 'string' &&
    Number.isSafeInteger(instance) &&
    typeof section === 'string'
  );
}
