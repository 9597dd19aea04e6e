/** The files were read, and their contents are wrong. */
export class Corruption extends Error {}

export function reason(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}

/** LevelDB's codes are too coarse: it also calls it an I/O error if CURRENT names no file, or a table is too short. */
const CORRUPTION = [
  /^Corruption: /,
  /^IO error: .*\.store\/(?!LOCK).*: No such file or directory$/s,
  /^IO error: .*\.ldb: Invalid argument$/s,
];

export function isCorruption(error: unknown): boolean {
  return error instanceof Corruption || CORRUPTION.some((pattern) => pattern.test(reason(error)));
}

/** Another process has the database. Not so if the file system has no locks. */
export function isLocked(error: unknown): boolean {
  return /^IO error: lock .*(already held|temporarily unavailable|Permission denied)/s.test(reason(error));
}
