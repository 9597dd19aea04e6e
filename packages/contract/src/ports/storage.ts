import { token } from './token.js';

/**
 * Small files in the daemon's state folder. Writes are atomic: after a power loss a file has either its old or its new
 * contents. All plugins share the folder: begin your file names with the name of your plugin.
 */
export interface Storage {
  /**
   * The folder's path, for a plugin that manages its own files. Undefined if this node has no folder, in which case the
   * files are lost when its process ends.
   */
  readonly folder?: string;
  /** The names in the folder. @throws CoterieError COTERIE_E_STATE_READ */
  list?(): readonly string[];
  /**
   * Returns the file's contents, or undefined if there is no such file.
   * @throws CoterieError COTERIE_E_STATE_READ
   */
  read(name: string): Uint8Array | undefined;
  /** Replaces the file and returns when it is on the disk. @throws CoterieError COTERIE_E_STATE_WRITE */
  write(name: string, bytes: Uint8Array): void;
  /**
   * Replaces the file in the background, so that the daemon never waits for the disk. The promise is fulfilled when the
   * file is on the disk, and rejected with a CoterieError COTERIE_E_STATE_WRITE. If you call it again before that, the
   * last call wins. The first call reserves room for a file of the same size, up to the next 4 KiB, so that it can be
   * replaced when the disk is full. Do not use `write` for the same file.
   */
  save(name: string, bytes: Uint8Array): Promise<void>;
}
export const Storage = token<Storage>('Storage');
