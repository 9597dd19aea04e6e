import { McastHeader, PacketType, decodeMcastHeader } from '@coterie/totem/internal';

const TYPE_OFFSET = 3;
const header = new McastHeader();

/**
 * Returns the header of a message in flight, which is valid until the next call, or undefined for a packet of another
 * type.
 */
export function messageHeader(bytes: Uint8Array): McastHeader | undefined {
  if (bytes[TYPE_OFFSET] !== PacketType.mcast) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return decodeMcastHeader(view, 0, bytes.length, header) === undefined ? header : undefined;
}
