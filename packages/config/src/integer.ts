/**
 * Reads a decimal integer as corosync does: without blanks, and with nothing after it. Returns undefined if it is not
 * an integer, or is larger than 2^53.
 */
export function integerFromText(text: string): number | undefined {
  if (!/^[+-]?[0-9]+$/.test(text)) return undefined;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value + 0 : undefined;
}
