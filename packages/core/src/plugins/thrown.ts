/** Describes a plugin's error and its location in one line. */
export function describeThrown(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const where = /^ +at (?:.*\()?(?:file:\/\/)?(\/[^()]+:\d+:\d+)\)?$/m.exec(error.stack ?? '')?.[1];
  return where === undefined ? error.message : `${error.message} (${where})`;
}
