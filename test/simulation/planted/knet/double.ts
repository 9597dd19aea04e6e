import type { PacketBatch, TransportEvents } from '@coterie/sdk';
import { SimulatedSealer, type SocketTransport, type TransportPorts } from '@coterie/testkit';
import { Knet, type KnetParts, type Sealer } from '@coterie/transport-knet';
import type { Machine } from '@coterie/udp-sockets';

/** What a transport is made of; a bug is planted by changing some of it. */
export interface Made {
  readonly machine: Machine;
  readonly ports: TransportPorts;
  readonly parts: KnetParts;
}

/** What is different with a bug. */
export interface Planted extends Partial<Made> {
  /** Changes the transport when it has been made. */
  readonly after?: (knet: Knet) => void;
}

/** For each life of a node. */
export type Plant = (made: Made) => Planted;

/** The transport knet with something planted in it. */
export function knetWith(plant: Plant): SocketTransport {
  return {
    name: 'knet',
    totem: { crypto_cipher: 'aes256', crypto_hash: 'sha256', key: 'planted '.repeat(16) },
    make(machine, ports) {
      const { open: openSocket, soon } = machine;
      const openSealer = (_: unknown, key: Uint8Array) => new SimulatedSealer(key);
      const whole: Made = { machine, ports, parts: { openSocket, soon, openSealer } };
      const { after, ...others } = plant(whole);
      const made = { ...whole, ...others };
      const { context, log, timers, clock } = made.ports;
      const knet = new Knet(context, log, timers, clock, made.parts);
      after?.(knet);
      return knet;
    },
  };
}

/** Sees each packet after it was opened, and may change it in place; returns the length that it has then, 0 to drop it. */
export type Tamper = (bytes: Uint8Array, offset: number, length: number) => number;

/** Parts whose sealers hand each packet to something that tampers with it, one for each life of a node. */
export function tampering(make: (made: Made) => Tamper): Plant {
  return (made) => {
    const tamper = make(made);
    const openSealer: KnetParts['openSealer'] = (settings, key) => {
      const sealer: Sealer = made.parts.openSealer(settings, key);
      const open = sealer.open.bind(sealer);
      sealer.open = (bytes, packets) => {
        open(bytes, packets);
        for (let i = 0; i < packets.count; i++) {
          const length = packets.lengths[i]!;
          if (length > 0) packets.lengths[i] = tamper(bytes, packets.offsets[i]!, length);
        }
      };
      return sealer;
    };
    return { parts: { ...made.parts, openSealer } };
  };
}

/** Has what comes out of the transport pass through a function on its way to the ring. */
export function filterFrames(knet: Knet, pass: (batch: PacketBatch, events: TransportEvents) => void): void {
  const open = knet.open.bind(knet);
  knet.open = (events) =>
    open({
      linkChanged: (up) => events.linkChanged(up),
      received: (batch) => pass(batch, events),
    });
}
