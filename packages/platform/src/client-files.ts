import {
  closeSync,
  constants,
  fstatSync,
  openSync,
  readFileSync,
  readSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ClientFile, ClientFiles } from '@coterie/contract';
import { attempt, SPECIAL_FILE } from '@coterie/contract/internal';

/** libcpg makes its files in these folders. */
const FOLDERS = ['/dev/shm', '/var/run'];
/** These flags refuse a path that is a link, and do not wait for the other end of a FIFO. */
const FLAGS = constants.O_RDWR | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/**
 * Opens files that clients have made. Every user may write to those folders, so a file may be a trap of another user.
 * A client may also have done anything to its own file, so no error here is the daemon's.
 */
export class SharedFolders implements ClientFiles {
  private open = 0;

  /** @param most the largest number of open files: each takes a file descriptor of the daemon */
  constructor(
    private readonly folders: readonly string[] = FOLDERS,
    private readonly most = descriptors() / 2,
  ) {}

  take(path: string, uid: number): ClientFile | undefined {
    const folder = this.folders.find((each) => each === dirname(path));
    if (folder === undefined || path.includes('\0')) return undefined;
    const place = join(folder, basename(path));
    const file = attempt(() => openSync(place, FLAGS));
    if (file === undefined) return undefined;
    // Remove the name also if too many files are open. The client leaves that to the daemon, and all programs need
    // room in the folder to connect.
    if (!isOf(uid, file) || attempt(() => remove(place)) === undefined || this.open >= this.most) {
      closeSync(file);
      return undefined;
    }
    this.open++;
    return new OpenFile(file, () => this.open--);
  }
}

class OpenFile implements ClientFile {
  constructor(
    private readonly file: number,
    private readonly closed: () => void,
  ) {}

  read(at: number, into: Uint8Array): boolean {
    return attempt(() => readSync(this.file, into, 0, into.length, at)) === into.length;
  }

  write(at: number, bytes: Uint8Array): boolean {
    return attempt(() => writeSync(this.file, bytes, 0, bytes.length, at)) === bytes.length;
  }

  close(): void {
    closeSync(this.file);
    this.closed();
  }
}

/** The number of file descriptors that this process may have. */
function descriptors(): number {
  const limits = attempt(() => readFileSync('/proc/self/limits', 'utf8')) ?? '';
  return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? 1024);
}

/** The file must have one name only: another user may rely on a second one. */
function isOf(uid: number, file: number): boolean {
  const status = fstatSync(file, SPECIAL_FILE);
  return status.isFile() && Number(status.uid) === uid && status.nlink === 1n;
}

function remove(path: string): true {
  unlinkSync(path);
  return true;
}
