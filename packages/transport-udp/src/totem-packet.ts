/** The few fields of Totem packets that these transports read. Numbers are little-endian. */

export const PacketType = { token: 0, message: 1, holdCancel: 5 } as const;

/** Magic number and version. */
export const SIGNATURE = [0x70, 0xc0, 3] as const;
export const TYPE = 3;
export const SENDER = 5;

export const Token = { number: 17, aruNode: 25, representative: 29, ringSequence: 33, size: 57 } as const;
/** A request for a retransmission. The requests follow the token's fields. */
export const Request = { seq: 12, size: 16 } as const;
export const Message = { seq: 17, size: 45 } as const;

export function hasType(bytes: Uint8Array, offset: number, type: number): boolean {
  return (
    bytes[offset + TYPE] === type &&
    bytes[offset] === SIGNATURE[0] &&
    bytes[offset + 1] === SIGNATURE[1] &&
    bytes[offset + 2] === SIGNATURE[2]
  );
}

export function readU32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}
