/** Where things stand in kronosnet's packets, as far as bugs are planted there. */
export const Kind = { data: 0, ping: 0x81, pong: 0x82, probeReply: 0x84 } as const;

export const KIND = 1;
export const SENDER = 2;
/** Of a ping: the time at which it was sent. */
export const TIME = 7;
/** Of a ping: the number of the newest frame. */
export const PING_NUMBER = 23;
/** Of data: the number of the frame, its fragments, and which one this is; 0: the frame is whole. */
export const NUMBER = 6;
export const COUNT = 11;
export const PART = 12;
export const DATA = 14;

export function readU16(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 8) | bytes[at + 1]!;
}

export function writeU16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >> 8;
  bytes[at + 1] = value;
}
