import { token } from './token.js';

/** A file through which a client shares memory with the daemon. The client can change its contents at any time. */
export interface ClientFile {
  /** Fills `into` with the bytes from offset `at`. Returns false if the file is too short. */
  read(at: number, into: Uint8Array): boolean;
  /** Writes `bytes` at offset `at`. Returns false if the file cannot be written. */
  write(at: number, bytes: Uint8Array): boolean;
  close(): void;
}

/**
 * Opens files that clients share with engines. The files are held in memory, so reads and writes never wait for a disk.
 */
export interface ClientFiles {
  /**
   * Opens a file and unlinks it.
   *
   * Returns undefined, and leaves the file in place, if the file is not directly in /dev/shm or /var/run, is not a
   * regular file, has other hard links, or belongs to another user. Returns undefined after unlinking the file if
   * client files already use half of the daemon's limit on open files.
   * @param path the absolute path of the file
   * @param uid the id of the user who must own the file
   */
  take(path: string, uid: number): ClientFile | undefined;
}
export const ClientFiles = token<ClientFiles>('ClientFiles');
