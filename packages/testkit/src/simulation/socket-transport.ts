import {
  Clock,
  inject,
  Logger,
  Random,
  Timers,
  TransportContext,
  type NodeId,
  type PacketBatch,
  type Slab,
  type Transport,
  type TransportClass,
} from '@coterie/sdk';
import { headerNodeId } from '@coterie/totem/internal';
import type { Machine } from '@coterie/udp-sockets';
import type { Settings } from './configuration.js';
import type { Frames } from './frames.js';
import type { SimulatedNetwork } from './network.js';
import type { Socket } from './transport.js';

/** The ports that the executive passes to a transport. */
export interface TransportPorts {
  readonly context: TransportContext;
  readonly log: Logger;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly random: Random;
}

/** Describes a real transport that uses UDP sockets, so that it can run unmodified on the simulated machines. */
export interface SocketTransport {
  /** The value of `totem.transport` that selects this transport. */
  readonly name: string;
  /** The settings that the transport needs in the section `totem`. */
  readonly totem?: Settings;
  /** Creates the transport for one incarnation of a node. */
  make(machine: Machine, ports: TransportPorts): Transport;
}

/** What surrounds a transport in a simulated node. */
export interface Surroundings {
  readonly machine: Machine;
  readonly socket: Socket;
  readonly network: SimulatedNetwork;
  readonly frames: Frames;
}

/**
 * The transport as a plugin has it. Packets of the ring can get lost when they have come out of its sockets: see
 * `Loss`.
 */
export function injectable({ make }: SocketTransport, surroundings: Surroundings): TransportClass {
  class Made {
    constructor(
      @inject(TransportContext) context: TransportContext,
      @inject(Logger) log: Logger,
      @inject(Timers) timers: Timers,
      @inject(Clock) clock: Clock,
      @inject(Random) random: Random,
    ) {
      const transport = make(surroundings.machine, { context, log, timers, clock, random });
      watch(transport, context.nodeId, surroundings);
      return transport;
    }
  }
  return Made as unknown as TransportClass;
}

function watch(transport: Transport, own: NodeId, surroundings: Surroundings): void {
  const { socket, frames } = surroundings;
  const { open, broadcast, unicast, prepareGoodbye } = transport;
  transport.open = (events) => {
    socket.events = {
      linkChanged: (up) => events.linkChanged(up),
      received: (batch) => events.received(withoutLosses(batch, own, surroundings)),
    };
    return open.call(transport, socket.events);
  };
  transport.broadcast = (slab, offset, length) => {
    frames.send(own, slab.bytes.subarray(offset, offset + length));
    broadcast.call(transport, slab, offset, length);
  };
  transport.unicast = (member, slab, offset, length) => {
    frames.send(own, slab.bytes.subarray(offset, offset + length));
    return unicast.call(transport, member, slab, offset, length);
  };
  transport.prepareGoodbye = (packet) => {
    if (packet !== undefined) frames.send(own, packet);
    prepareGoodbye?.call(transport, packet);
  };
  socket.suddenEnd.watch(transport);
  socket.transport = transport;
}

/** Checks the packets that a transport has received, and leaves out those that get lost. */
function withoutLosses(batch: PacketBatch, own: NodeId, { network, frames }: Surroundings): PacketBatch {
  const { slab, count, offsets, lengths, senders } = batch;
  const kept: number[] = [];
  for (let i = 0; i < count; i++) {
    const offset = offsets[i]!;
    const bytes = slab.bytes.subarray(offset, offset + lengths[i]!);
    // A node's packets to itself bypass the sockets. The header names the original sender, not a node that retransmits
    // it.
    const from = senders === undefined ? own : senders[i] || senderOf(slab, offset, bytes.length);
    frames.receive(from, own, bytes);
    if (!network.loses(from, own, bytes)) kept.push(i);
  }
  if (kept.length === count) return batch;
  const only = (values: Uint32Array) => Uint32Array.from(kept, (i) => values[i]!);
  return {
    slab,
    count: kept.length,
    offsets: only(offsets),
    lengths: only(lengths),
    ...(senders === undefined ? {} : { senders: only(senders) }),
  };
}

/** By the header of a packet, of which strangers may have sent a part. */
function senderOf({ view }: Slab, offset: number, length: number): NodeId {
  return length < HEADER ? 0 : headerNodeId(view, offset);
}

/** Bytes up to the end of the sender's id. */
const HEADER = 9;
