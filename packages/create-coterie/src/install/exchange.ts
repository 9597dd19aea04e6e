import { getSystemErrorName } from 'node:util';
import { attempt } from '@coterie/sdk/internal';
import { loadNative } from '@coterie/sdk/native';

/** The exports of native/addon.cc. */
interface Addon {
  /** Returns an errno, or 0. */
  exchange(a: string, b: string): number;
}

/** As on NFS, or for a folder in a lower layer of overlayfs. */
const UNSUPPORTED = ['EINVAL', 'ENOSYS', 'ENOTSUP', 'EXDEV'];

let addon: Addon | undefined;

/** Swaps two paths atomically. Returns false if this platform or file system cannot. */
export function exchange(a: string, b: string): boolean {
  addon ??= attempt(() => loadNative<Addon>(new URL('../../', import.meta.url)));
  const errno = addon?.exchange(a, b);
  if (!errno) return errno === 0;
  const code = getSystemErrorName(-errno);
  if (UNSUPPORTED.includes(code)) return false;
  throw Object.assign(new Error(`${code}: cannot replace ${a}`), { code });
}
