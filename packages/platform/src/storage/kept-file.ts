import { link, open, rename, rm, stat } from 'node:fs/promises';
import { SECTOR } from './sector.js';
import type { WriteSlots } from './write-slots.js';

/**
 * A file of the state folder that is replaced often, in the background. After a crash it is there whole. The previous
 * version stays beside it, and the next one is written in its place: so there is room for it even if others have
 * filled the disk.
 */
export class KeptFile {
  private readonly spare: string;
  private last = Promise.resolve();
  /** The bytes to write next. */
  private next: Uint8Array | undefined;

  constructor(
    private readonly folder: string,
    private readonly path: string,
    private readonly slots: WriteSlots,
  ) {
    this.spare = `${path}.spare`;
  }

  /** Resolves when the disk has these bytes, or newer ones that have replaced them before they were written. */
  save(bytes: Uint8Array): Promise<void> {
    const waiting = this.next !== undefined;
    this.next = bytes.slice();
    if (!waiting) this.last = this.last.catch(() => undefined).then(() => this.slots.run(() => this.write()));
    return this.last;
  }

  private async write(): Promise<void> {
    const bytes = this.next!;
    this.next = undefined;
    const size = await sizeOf(this.path);
    if (size === bytes.length && size <= SECTOR) return overwrite(this.path, bytes, size);
    await overwrite(this.spare, bytes);
    const former = `${this.path}.former`;
    await rm(former, { force: true });
    // This fails on some file systems, and the first time.
    const kept = await link(this.path, former).then(
      () => true,
      () => false,
    );
    await rename(this.spare, this.path);
    if (kept) await rename(former, this.spare);
    const folder = await open(this.folder, 'r');
    await folder.sync().finally(() => folder.close());
    if (!kept) await overwrite(this.spare, bytes).catch(() => undefined);
  }
}

async function sizeOf(path: string): Promise<number | undefined> {
  return (await stat(path).catch(() => undefined))?.size;
}

/** Gives a file new contents in the room that it already has. Makes the file if it does not exist. */
async function overwrite(path: string, bytes: Uint8Array, knownSize?: number): Promise<void> {
  const before = knownSize ?? (await sizeOf(path));
  const file = await open(path, before === undefined ? 'w' : 'r+', 0o600);
  try {
    await file.writeFile(bytes);
    if (before !== bytes.length) await file.truncate(bytes.length);
    await file.sync();
  } catch (error) {
    // The incomplete file must not take up the disk.
    await file.truncate(before ?? 0).catch(() => undefined);
    throw error;
  } finally {
    await file.close();
  }
}
