/** The key that the nodes of a cluster share. Printing or storing this object does not reveal it. */
export class SharedKey {
  readonly #bytes: Uint8Array;

  /** @param bytes belong to this object from now on */
  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** A copy of the key. Its owner has to wipe it after use. */
  copy(): Uint8Array {
    // The slice of a Buffer would share its memory.
    return Uint8Array.from(this.#bytes);
  }

  equals(other: SharedKey): boolean {
    return Buffer.compare(this.#bytes, other.#bytes) === 0;
  }

  /** Overwrites the key after its last use. */
  wipe(): void {
    this.#bytes.fill(0);
  }
}

/** Returns whether both are the same key, or there is none. */
export function sameKey(before: SharedKey | undefined, after: SharedKey | undefined): boolean {
  return before === undefined || after === undefined ? before === after : before.equals(after);
}
