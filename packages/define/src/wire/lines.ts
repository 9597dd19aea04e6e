/** A caller sends no call whose number is this far ahead of its oldest pending call. */
export const WINDOW = 1024;
/** The length from which further lines go into another message. */
export const BATCH_CHARS = 16 * 1024;

/** The calls of a batch. Those beyond the window do not count. */
export function callsIn(lines: string): string[] {
  return lines.split('\n', WINDOW);
}

/** Joins lines to texts of about {@link BATCH_CHARS} characters. A longer line has a text of its own. */
export function inBatches(
  lines: readonly string[],
  send: (text: string, from: number, to: number) => void,
): void {
  for (let from = 0, to = 1; from < lines.length; from = to++) {
    let text = lines[from]!;
    while (to < lines.length && text.length + lines[to]!.length < BATCH_CHARS) text += `\n${lines[to++]}`;
    send(text, from, to);
  }
}
