import { token } from './token.js';

/** A file through which a client shares memory with the daemon. The client can change its contents at any time. */
export interface ClientFile {
  /** Fills `into` with the bytes from offset `at`. Returns false if the file is too short. */
  read(at: number, into: Uint8Array): boolean;
  /** Writes `bytes` at offset `at`. Returns false if the file cannot be written. */
  write(at: number, bytes: Uint8Array): boolean;
  close(): void;
}

/** Files that clients share with engines. They are in memory, so reading and writing does not wait for a disk. */
export interface ClientFiles {
  /**
   * Opens a file and unlinks it. Returns undefined without unlinking if the file is not directly in /dev/shm or
   * /var/run, is not a regular file, has other hard links, or belongs to another user. Returns undefined after
   * unlinking if such files already take up half of the daemon's limit of open files.
   *
   * @param path an absolute path
   * @param uid the user who must own the file
   */
  take(path: string, uid: number): ClientFile | undefined;
}
export const ClientFiles = token<ClientFiles>('ClientFiles');
