/** Describes a plugin's error and its location in one line. */
export function describeThrown(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const where = /^ +at (?:.*\()?(?:file:\/\/)?(\/[^()]+:\d+:\d+)\)?$/m.exec(error.stack ?? '')?.[1];
  return where === undefined ? error.message : `${error.message} (${where})`;
}

/** Runs `action`, and returns the message of the error that it throws, if any. */
export function failureOf(action: () => unknown): string | undefined {
  try {
    return void action();
  } catch (error) {
    return (error as Error).message;
  }
}
