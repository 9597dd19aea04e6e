/**
 * The packet with which members without a daemon exchange their addresses (docs/internals/protocol.md#greetings). It is
 * always sealed.
 */
import { isIP } from 'node:net';
import { attempt } from '@coterie/sdk';
import type { ResolvedMember } from '@coterie/sdk/transport';
import { GREETING_HEADER, PacketKind, senderOf, VERSION } from './packet.js';

/** A process with a node id, at its address and UDP port. */
export type Holder = ResolvedMember;

export interface Greeting extends Holder {
  /** The tag of the cluster's name. */
  readonly cluster: number;
  /** The step of the handshake: 1 is a challenge, 2 a response with its own challenge, and 3 the final response. */
  readonly step: number;
  /** A short-lived nonce. A greeting that returns it as `echo` is not a replay. */
  readonly challenge: string;
  readonly echo: string;
  /** A random id of this process's incarnation. */
  readonly life: string;
  /** Milliseconds since the process started, or last left standby. */
  readonly age: number;
  /** Whether the process is in standby for another one with its id. */
  readonly waiting: boolean;
  /** Some of the members that answer its pings. */
  readonly peers: readonly Holder[];
}

export function encodeGreeting(greeting: Greeting): Uint8Array {
  const { nodeId, address, port, cluster, step, challenge, echo, life, age, waiting } = greeting;
  const peers = greeting.peers.map((peer) => [peer.nodeId, peer.address, peer.port]);
  const body = JSON.stringify([cluster, step, challenge, echo, life, age, waiting, address, port, peers]);
  return Buffer.concat([
    Uint8Array.of(VERSION, PacketKind.greeting, nodeId >> 8, nodeId, 0, 0),
    Buffer.from(body),
  ]);
}

/** Returns undefined if the packet is malformed, or has addresses of another family. */
export function decodeGreeting(packet: Uint8Array, family: number): Greeting | undefined {
  const fields = attempt((): unknown => JSON.parse(Buffer.from(packet.subarray(GREETING_HEADER)).toString()));
  if (!Array.isArray(fields)) return undefined;
  const [cluster, step, challenge, echo, life, age, waiting, address, port, rows] = fields as unknown[];
  const sender = holderOf([senderOf(packet, 0), address, port], family);
  if (sender === undefined || !isCount(cluster) || !isCount(step) || !isCount(age)) return undefined;
  if (!isWord(challenge) || !isWord(echo) || !isWord(life) || typeof waiting !== 'boolean') return undefined;
  if (!Array.isArray(rows)) return undefined;
  const peers = rows.slice(0, MAX_PEERS).flatMap((row) => holderOf(row, family) ?? []);
  return { ...sender, cluster, step, challenge, echo, life, age, waiting, peers };
}

/** With this many peers, a greeting fits the smallest MTU. */
export const MAX_PEERS = 8;

function holderOf(row: unknown, family: number): Holder | undefined {
  if (!Array.isArray(row)) return undefined;
  const [nodeId, address, port] = row as unknown[];
  // The scope of a link-local address means nothing on another machine.
  const isAddress = typeof address === 'string' && isIP(address) === family && !address.includes('%');
  return isAddress && isU16(nodeId) && isU16(port) ? { nodeId, address, port } : undefined;
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isU16(value: unknown): value is number {
  return isCount(value) && value > 0 && value <= 0xffff;
}

function isWord(value: unknown): value is string {
  return typeof value === 'string' && value.length <= 16;
}

export function sameEnd(a: Holder, b: Holder): boolean {
  return a.address === b.address && a.port === b.port;
}

export function endText({ address, port }: Holder): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
