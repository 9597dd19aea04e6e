import { token } from './token.js';

/**
 * Stores small files in the daemon's state folder. Writes are atomic, so after a power loss a file contains either its
 * old or its new contents. All plugins share the folder, so begin your file names with the name of your plugin.
 */
export interface Storage {
  /**
   * The folder's path, for a plugin that manages its own files. Undefined if this node has no folder, in which case the
   * files are lost when its process ends.
   */
  readonly folder?: string;
  /**
   * Returns the names of the entries in the folder.
   * @throws CoterieError COTERIE_E_STATE_READ if the folder cannot be read
   */
  list?(): readonly string[];
  /**
   * Returns the file's contents, or undefined if the file does not exist.
   * @throws CoterieError COTERIE_E_STATE_READ if the file cannot be read
   */
  read(name: string): Uint8Array | undefined;
  /**
   * Replaces the file, and returns once it is on disk.
   * @throws CoterieError COTERIE_E_STATE_WRITE if the file cannot be written
   */
  write(name: string, bytes: Uint8Array): void;
  /**
   * Replaces the file in the background, so that the daemon never waits for the disk. The promise resolves when the
   * file is on disk, and rejects with the CoterieError COTERIE_E_STATE_WRITE if the write fails. If you save the file
   * again before the promise has settled, the last call wins.
   *
   * The first call reserves disk space for another file of the same size, rounded up to the next 4 KiB, so that the
   * file can be replaced even when the disk is full. Do not use `write` and `save` for the same file.
   */
  save(name: string, bytes: Uint8Array): Promise<void>;
}
export const Storage = token<Storage>('Storage');
