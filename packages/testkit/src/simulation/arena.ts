/** Size of a block in bytes; many packets and frames share one. */
const BLOCK = 1 << 18;

/**
 * Hands out zeroed memory for short-lived packets and frames. They share large buffers, because allocating one for each
 * is slow.
 */
export class Arena {
  private view = new DataView(new ArrayBuffer(0));
  private used = 0;

  /** Reserves bytes that are not handed out again. */
  take(size: number): { readonly view: DataView; readonly offset: number } {
    if (size > BLOCK / 4) return { view: new DataView(new ArrayBuffer(size)), offset: 0 };
    if (this.used + size > this.view.byteLength) {
      this.view = new DataView(new ArrayBuffer(BLOCK));
      this.used = 0;
    }
    const offset = this.used;
    // Views of eight-byte numbers need aligned memory.
    this.used += (size + 7) & ~7;
    return { view: this.view, offset };
  }

  copy(bytes: Uint8Array, offset: number, length: number): Uint8Array {
    const room = this.take(length);
    const copied = new Uint8Array(room.view.buffer, room.offset, length);
    copied.set(bytes.subarray(offset, offset + length));
    return copied;
  }
}
