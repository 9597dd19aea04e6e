/** The decoded value, or the reason why the bytes are invalid. */
export type Decoded<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly reason: string };

/**
 * Converts values to bytes and back. All integers are little-endian. Decoding checks every length before it reads, and
 * never throws.
 */
export interface Codec<T> {
  /** Returns the size of the encoded `value` in bytes. */
  size(value: T): number;
  /**
   * Writes `size(value)` bytes at `offset`, using zeros as padding. Returns the offset that follows the written bytes.
   */
  encode(value: T, into: DataView, offset: number): number;
  /** Reads a value from `length` bytes at `offset`. It ignores bytes that remain after the value. */
  decode(from: DataView, offset: number, length: number): Decoded<T>;
}

/** The type of the values that a codec encodes. */
export type Infer<C> = C extends Codec<infer T> ? T : never;
