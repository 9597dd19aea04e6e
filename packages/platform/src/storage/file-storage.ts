import {
  closeSync,
  fsyncSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { CoterieError, type Storage, type ErrorCode } from '@coterie/contract';
import { makeFolderSync } from '@coterie/contract/internal';
import { KeptFile } from './kept-file.js';
import { SECTOR } from './sector.js';
import { WriteSlots } from './write-slots.js';

/**
 * The state folder. To replace a file, it writes a new one and synchronises it to the disk. The new file then takes
 * the name of the old one. The folder is synchronised too, so that the new name survives a power loss.
 */
export class FileStorage implements Storage {
  private readonly kept = new Map<string, KeptFile>();
  private readonly slots = new WriteSlots();

  /** Makes the folder if it does not exist. @throws CoterieError COTERIE_E_STATE_WRITE */
  constructor(readonly folder: string) {
    try {
      makeFolderSync(folder, 0o700);
    } catch (cause) {
      throw failure('COTERIE_E_STATE_WRITE', `make the state folder ${folder}`, cause);
    }
  }

  list(): readonly string[] {
    try {
      return readdirSync(this.folder);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw failure('COTERIE_E_STATE_READ', `read ${this.folder}`, cause);
    }
  }

  read(name: string): Uint8Array | undefined {
    const path = this.path(name);
    try {
      return readFileSync(path);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw failure('COTERIE_E_STATE_READ', `read ${path}`, cause);
    }
  }

  write(name: string, bytes: Uint8Array): void {
    const path = this.path(name);
    try {
      if (bytes.length <= SECTOR && statSync(path, { throwIfNoEntry: false })?.size === bytes.length) {
        return durably(path, 'r+', (file) => writeFileSync(file, bytes));
      }
      this.replace(path, bytes);
    } catch (cause) {
      throw failure('COTERIE_E_STATE_WRITE', `write ${path}`, cause);
    }
  }

  async save(name: string, bytes: Uint8Array): Promise<void> {
    const path = this.path(name);
    let file = this.kept.get(path);
    if (file === undefined) {
      // A new ring waits for the ring id. If that write queued behind others, a busy disk would count as hung.
      const slots = name.startsWith('ringid_') ? new WriteSlots() : this.slots;
      this.kept.set(path, (file = new KeptFile(this.folder, path, slots)));
    }
    try {
      await file.save(bytes);
    } catch (cause) {
      throw failure('COTERIE_E_STATE_WRITE', `write ${path}`, cause);
    }
  }

  private replace(path: string, bytes: Uint8Array): void {
    const fresh = `${path}.new`;
    try {
      durably(fresh, 'w', (file) => writeFileSync(file, bytes));
      renameSync(fresh, path);
    } catch (error) {
      // The incomplete file must not take up the disk.
      rmSync(fresh, { force: true });
      throw error;
    }
    durably(this.folder, 'r', () => undefined);
  }

  private path(name: string): string {
    if (!/^[A-Za-z0-9_][A-Za-z0-9_.-]*$/.test(name)) throw new TypeError(`not a state file name: ${name}`);
    return join(this.folder, name);
  }
}

function durably(path: string, flags: string, use: (file: number) => void): void {
  const file = openSync(path, flags, 0o600);
  try {
    use(file);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

function failure(code: ErrorCode, action: string, cause: unknown): CoterieError {
  return new CoterieError(code, `cannot ${action}: ${(cause as Error).message}`, { cause });
}
