import type { Infer } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';

/** Returns a schema for text. It rejects control characters, because the text is printed on terminals. */
const words = (longest: number): object => ({ type: 'string', maxLength: longest, pattern: '^\\P{Cc}*$' });

/** One line of the chat. It is validated against a schema, because any program can join the group and send data. */
export const Line = json<{ readonly name: string; readonly text: string }>({
  type: 'object',
  properties: { name: words(40), text: words(2000) },
  required: ['name', 'text'],
});
export type Line = Infer<typeof Line>;

export function encode(line: Line): Uint8Array {
  const bytes = new Uint8Array(Line.size(line));
  Line.encode(line, new DataView(bytes.buffer), 0);
  return bytes;
}

/** Decodes a message. Returns undefined if the message is not a valid line. */
export function decode(bytes: Uint8Array): Line | undefined {
  const decoded = Line.decode(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0, bytes.length);
  return decoded.ok ? decoded.value : undefined;
}
