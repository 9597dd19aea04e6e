/*
 * A custom Socket.IO parser, such as the one for MessagePack, keeps types that JSON lacks. So a broadcast or a client's
 * acknowledgement also travels in that parser's encoding. Its JSON remains for servers that have another parser.
 */
import { MessageType } from 'socket.io-adapter';

const ACK_PACKET = 3;

interface Packet {
  readonly data?: readonly unknown[];
}

export interface Parser {
  readonly Encoder: new () => { encode(packet: object): unknown[] };
  readonly Decoder: new () => {
    on(event: 'decoded', listener: (packet: Packet) => void): unknown;
    add(chunk: unknown): unknown;
  };
}

export interface Carrier {
  readonly type: MessageType;
  readonly nsp: string;
  readonly data?: { packet?: unknown; encoded?: unknown[] };
}

/** Sends a message, with the encoding of its packet if it carries one. */
export function sendEncoded(
  parser: Parser | undefined,
  message: Carrier,
  send: (message: object) => void,
): void {
  const { type, nsp, data } = message;
  const isAck = type === MessageType.BROADCAST_ACK;
  if (!parser || (!isAck && type !== MessageType.BROADCAST)) return send(message);
  const packet = isAck ? { type: ACK_PACKET, id: 0, data: [data!.packet] } : (data!.packet as object);
  const encoded = new parser.Encoder().encode({ ...packet, nsp });
  try {
    send({ ...message, data: { ...data, encoded } });
  } catch {
    // JSON refuses some values that the parser accepts, such as a BigInt.
    send({ ...message, data: { ...data, encoded, packet: undefined } });
  }
}

/** Replaces the JSON of a message's packet with its decoded encoding. */
export function restorePacket(parser: Parser | undefined, { type, data }: Carrier): void {
  if (!parser || !data?.encoded) return;
  const decoder = new parser.Decoder();
  decoder.on(
    'decoded',
    (packet) => (data.packet = type === MessageType.BROADCAST ? packet : packet.data![0]),
  );
  try {
    for (const chunk of data.encoded) decoder.add(chunk);
  } catch {
    // The sender has another parser.
  }
}
