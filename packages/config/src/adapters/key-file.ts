import { closeSync, constants, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { SPECIAL_FILE } from '@coterie/contract/internal';
import type { KeyFile } from '../configuration.js';
import { isReadableByOthers } from './exposure.js';

/** The key has at most this many bytes, as in corosync (TOTEM_PRIVATE_KEY_LEN_MAX). */
const MAX_KEY_BYTES = 4096;
/** These flags do not wait for the other end of a FIFO. */
const FLAGS = constants.O_RDONLY | constants.O_NONBLOCK;

/** Reads the file with the shared key of the cluster. The configuration reports what is wrong with it. */
export function readKeyFile(file: string): KeyFile {
  const room = Buffer.alloc(MAX_KEY_BYTES);
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, FLAGS);
    const status = fstatSync(descriptor, SPECIAL_FILE);
    const length = readSync(descriptor, room, 0, MAX_KEY_BYTES, 0);
    return {
      file,
      bytes: new Uint8Array(room.subarray(0, length)),
      readableByOthers: isReadableByOthers(file, status),
    };
  } catch (error) {
    return {
      file,
      fault: (error as Error).message.replace(/^(\w+: [^,]*), .*$/s, '$1'),
      exists: existsSync(file),
      readableByOthers: false,
    };
  } finally {
    room.fill(0);
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
