import { chownSync, closeSync, openSync, readFileSync, statSync } from 'node:fs';
import { attempt } from '@coterie/sdk';
import { SPECIAL_FILE } from '@coterie/sdk/host';

/** The settings whose files let anybody who knows their content pass for a caller or for the server. */
export const SECRET_FILES = ['read_token_file', 'token_file', 'jwt_secret_file', 'tls_key_file'] as const;

const OTHERS_MAY_READ_OR_WRITE = 0o006n;

/** A file with secrets to which every user of this machine has access. */
export interface Exposure {
  /** Whether this process could have closed the file to others, and therefore does not use it. */
  readonly isRefused: boolean;
  readonly message: string;
}

/**
 * Returns undefined if the file is private, or if it lies on a read-only volume. Kubernetes and Docker provide secrets in
 * that way, and give them the mode 644 or 444 inside the container.
 * @throws the error of node:fs if the file cannot be found
 */
export function exposureOf(file: string): Exposure | undefined {
  const status = statSync(file, SPECIAL_FILE);
  if (!status.isFile() || (status.mode & OTHERS_MAY_READ_OR_WRITE) === 0n) return undefined;
  const message = `every user of this machine has access to ${file}: run "chmod o-rwx" on it`;
  try {
    // Keeping the owner takes the same rights as chmod, and cannot undo a chmod that somebody runs at this moment.
    chownSync(file, Number(status.uid), -1);
    return { isRefused: true, message };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EROFS') return { isRefused: false, message };
    if (!isInProtectedEtc(file)) return undefined;
    return { isRefused: [0, Number(status.uid)].includes(process.geteuid!()), message };
  }
}

/**
 * `ProtectSystem=full`, which our systemd units set, mounts /etc read-only for the daemon alone. A file there is an
 * ordinary file of the machine, whereas a volume below /etc has a mount of its own.
 */
function isInProtectedEtc(file: string): boolean {
  const [own, etc, root] = [file, '/etc', '/'].map((path) => attempt(() => mountOf(path)));
  return own === etc && etc !== root;
}

function mountOf(path: string): string | undefined {
  const descriptor = openSync(path, 'r');
  try {
    return /^mnt_id:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[1];
  } finally {
    closeSync(descriptor);
  }
}
