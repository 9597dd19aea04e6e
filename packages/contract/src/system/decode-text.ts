/* The only place where the bytes of a user's file become text. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/** What {@link isMisdecoded} means, in words for an error message. */
export const NOT_TEXT = 'is not text in UTF-8';

/** Returns the decoder for a file that begins with `head`. A `fatal` decoder throws if it meets invalid bytes. */
export function decoderFor(head: Uint8Array, fatal: boolean): InstanceType<typeof TextDecoder> {
  return new TextDecoder(getBOMEncoding(head) ?? 'utf-8', { fatal });
}

/**
 * Decodes a file as UTF-8, or as UTF-16 if its byte order mark says so, and removes that mark. Invalid bytes become
 * U+FFFD, so that they do no harm in a comment. Check the text that you use with {@link isMisdecoded}.
 */
export function decodeText(bytes: Uint8Array): string {
  return decoderFor(bytes, false).decode(bytes);
}

/** Returns whether a text contains U+FFFD or NUL, which {@link decodeText} makes of binary data and other encodings. */
export function isMisdecoded(text: string): boolean {
  return /[\0\ufffd]/.test(text);
}
