import { createHash } from 'node:crypto';

/** Stands for the expected row in an undo, because a call has no room for two of the largest rows. */
export function rowDigest(text: string | undefined): string | null {
  return text === undefined ? null : digestOf(text);
}

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('base64').slice(0, 22);
}
