/** Packets in one piece of memory: packet i is `lengths[i]` bytes at `offsets[i]`. */
export interface PacketList {
  count: number;
  readonly offsets: Uint32Array;
  readonly lengths: Uint32Array;
}

/**
 * Headers of packets, kept apart so that nothing is copied before sealing. That of packet i is the `length` bytes at `i
 * * length`.
 */
export interface Heads {
  readonly bytes: Uint8Array;
  readonly length: number;
}

/** Authenticates and encrypts packets under one key, many at a time. Without a key there is no sealer. */
export interface Sealer {
  /** The size in bytes of a sealed packet whose content, with its header, has `length` bytes. */
  sealedLength(length: number): number;
  /**
   * Seals the packets of `from`, each after its header if there are headers. Writes them to `to` from `position` on,
   * without gaps, and their offsets to `sealed`. Returns the end of the last one. `from` and `to` must not overlap, and
   * `to` must have enough room.
   */
  seal(
    from: Uint8Array,
    packets: PacketList,
    to: Uint8Array,
    position: number,
    sealed: PacketList,
    heads?: Heads,
  ): number;
  /**
   * Opens packets in place. Afterwards the list has the offsets of their contents. A packet that was not sealed under
   * this key keeps its bytes, and its length in the list becomes 0.
   */
  open(bytes: Uint8Array, packets: PacketList): void;
  /** Overwrites the key. No other method may be called afterwards. */
  wipe(): void;
}
