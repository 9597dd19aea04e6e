import { SlabPool, type KnetSettings, type TransportEvents } from '@coterie/sdk';
import type { SocketTransport } from '@coterie/testkit';
import type { Knet } from '@coterie/transport-knet';
import { filterFrames, knetWith, tampering, type Plant } from './double.js';
import {
  COUNT,
  DATA,
  KIND,
  Kind,
  NUMBER,
  PART,
  PING_NUMBER,
  readU16,
  SENDER,
  TIME,
  writeU16,
} from './packet.js';

/** A bug that the transport knet does not have: it is planted in what the transport is handed, or around it. */
export interface KnetBug {
  readonly name: string;
  /** What is wrong, for people. */
  readonly what: string;
  readonly double: SocketTransport;
}

const scratch = new SlabPool(1 << 17, 1).take();

/** The time of this node, as its pings have it. */
function stamp(bytes: Uint8Array, at: number, now: number): void {
  bytes.set(new Uint8Array(Float64Array.of(now).buffer), at);
}

/** What the transport is told about its links. */
function settled(change: (knet: KnetSettings) => Partial<KnetSettings>): Plant {
  return ({ ports }) => {
    const { context } = ports;
    const { declared: _, ...totem } = context.totem;
    const knet = { ...totem.knet!, ...change(totem.knet!) };
    return { ports: { ...ports, context: { ...context, totem: { ...totem, knet } } } };
  };
}

/** MTU probes lose their padding, so each size is confirmed. */
const withShortProbes: Plant = ({ parts }) => {
  const openSealer: typeof parts.openSealer = (settings, key) => {
    const sealer = parts.openSealer(settings, key);
    const seal = sealer.seal.bind(sealer);
    sealer.seal = (from, packets, ...rest) => {
      for (let i = 0; i < packets.count; i++)
        if (from[packets.offsets[i]! + 1] === 0x83) packets.lengths[i] = 9;
      return seal(from, packets, ...rest);
    };
    return sealer;
  };
  return { parts: { ...parts, openSealer } };
};

export const knetBugs: readonly KnetBug[] = [
  {
    name: 'doubles-delivered',
    what: 'a frame that comes over two links is delivered twice',
    double: knetWith((made) => {
      const seen = new Set<string>();
      let deliver: TransportEvents['received'];
      const tamper = tampering(() => (bytes, offset, length) => {
        if (bytes[offset + KIND] !== Kind.data || bytes[offset + COUNT] !== 1) return length;
        const sender = readU16(bytes, offset + SENDER);
        const frame = `${sender} ${readU16(bytes, offset + NUMBER)}`;
        if (seen.has(frame)) {
          const slab = new SlabPool(length, 0).take();
          slab.bytes.set(bytes.subarray(offset + DATA, offset + length));
          const [offsets, lengths] = [Uint32Array.of(0), Uint32Array.of(length - DATA)];
          const batch = { slab, count: 1, offsets, lengths, senders: Uint32Array.of(sender) };
          made.machine.soon(() => deliver(batch));
        }
        seen.add(frame);
        return length;
      });
      const after = (knet: Knet) => {
        const open = knet.open.bind(knet);
        knet.open = (events) => {
          deliver = (batch) => events.received(batch);
          return open(events);
        };
      };
      return { ...tamper(made), after };
    }),
  },
  {
    name: 'restart-unnoticed',
    what: 'a member that was started anew is taken for the one before: its first frames count as doubles',
    double: knetWith(
      tampering(() => (bytes, offset, length) => {
        const at = offset + PING_NUMBER;
        if (bytes[offset + KIND] === Kind.ping && readU16(bytes, at) === 0) writeU16(bytes, at, 1);
        return length;
      }),
    ),
  },
  {
    name: 'fragments-by-place',
    what: 'a fragment fills the hole of whatever frame of its sender lacks one at that place',
    double: knetWith(
      tampering(() => {
        const frames = new Map<number, { readonly number: number; readonly parts: Set<number> }>();
        return (bytes, offset, length) => {
          const count = bytes[offset + COUNT]!;
          if (bytes[offset + KIND] !== Kind.data || count === 1) return length;
          const key = readU16(bytes, offset + SENDER) * 256 + count;
          const part = bytes[offset + PART]!;
          const frame = frames.get(key);
          if (frame !== undefined && !frame.parts.has(part)) writeU16(bytes, offset + NUMBER, frame.number);
          else if (frame === undefined)
            frames.set(key, { number: readU16(bytes, offset + NUMBER), parts: new Set() });
          const { parts } = frames.get(key)!;
          if (parts.add(part).size === count) frames.delete(key);
          return length;
        };
      }),
    ),
  },
  {
    name: 'stale-pongs-count',
    what: 'a pong counts as fresh however old the ping is that it answers',
    double: knetWith(
      tampering(({ ports }) => (bytes, offset, length) => {
        if (bytes[offset + KIND] === Kind.pong) stamp(bytes, offset + TIME, ports.clock.now());
        return length;
      }),
    ),
  },
  {
    name: 'pings-count-as-pongs',
    what: 'a link is up when the member is heard on it, whether or not it hears this node',
    double: knetWith(
      tampering(({ ports }) => (bytes, offset, length) => {
        if (bytes[offset + KIND] !== Kind.ping) return length;
        bytes[offset + KIND] = Kind.pong;
        stamp(bytes, offset + TIME, ports.clock.now());
        return length;
      }),
    ),
  },
  {
    name: 'old-key-dropped-early',
    what: 'a node refuses the old key as soon as it uses the new one itself',
    double: knetWith(() => ({
      after({ keyChange }) {
        const { use } = keyChange;
        let finishing = false;
        keyChange.use = () => {
          use.call(keyChange);
          // That uses it too.
          if (finishing) return;
          finishing = true;
          keyChange.finish();
          finishing = false;
        };
      },
    })),
  },
  {
    name: 'new-key-used-early',
    what: 'a node sends under the new key as soon as it has read it',
    double: knetWith(() => ({
      after(knet) {
        const reconfigure = knet.reconfigure.bind(knet);
        knet.reconfigure = (context) => {
          reconfigure(context);
          knet.keyChange.use();
        };
      },
    })),
  },
  {
    name: 'digest-unchecked',
    what: 'a packet is opened whatever its digest says',
    double: knetWith((made) => ({
      parts: {
        ...made.parts,
        openSealer(settings, key) {
          const sealer = made.parts.openSealer(settings, key);
          sealer.open = (_, packets) => {
            for (let i = 0; i < packets.count; i++) {
              packets.offsets[i]! += 16;
              packets.lengths[i] = Math.max(0, packets.lengths[i]! - 16 - 32 - 1);
            }
          };
          return sealer;
        },
      },
    })),
  },
  {
    name: 'padding-delivered',
    what: 'what fills up the last block of the cipher counts as content',
    double: knetWith(
      tampering(
        () => (bytes, offset, length) =>
          bytes[offset + KIND] === Kind.data ? length + (16 - (length % 16)) : length,
      ),
    ),
  },
  {
    name: 'memory-used-again',
    what: 'the memory of frames is written again while the ring still has them',
    double: knetWith(() => ({
      after(knet) {
        filterFrames(knet, ({ slab, count, offsets, lengths, senders }, events) => {
          const places = offsets.slice(0, count);
          for (let i = 0, at = 0; i < count; at += lengths[i++]!) {
            scratch.bytes.set(slab.bytes.subarray(offsets[i], offsets[i]! + lengths[i]!), at);
            places[i] = at;
          }
          const rest = senders === undefined ? {} : { senders };
          events.received({ slab: scratch, count, offsets: places, lengths, ...rest });
        });
      },
    })),
  },
  {
    name: 'dead-link-kept',
    what: 'a link that answers no more is used for fifty timeouts',
    double: knetWith(
      settled(({ links }) => ({
        links: links.map((link) => ({ ...link, pingTimeout: 50 * link.pingTimeout })),
      })),
    ),
  },
  {
    name: 'mtu-taken-for-granted',
    what: 'packets are as long as the interface allows, whatever the way carries',
    double: knetWith((made) => ({ ...settled(() => ({ mtu: 1500 }))(made), ...withShortProbes(made) })),
  },
  {
    name: 'last-packet-forgotten',
    what: 'of many packets that leave together the last stays behind',
    double: knetWith(({ parts }) => ({
      parts: {
        ...parts,
        async openSocket(options) {
          const socket = await parts.openSocket(options);
          const send = socket.send.bind(socket);
          socket.send = (queue) => {
            const { count } = queue;
            if (count > 4) queue.count--;
            send(queue);
            queue.count = count;
          };
          return socket;
        },
      },
    })),
  },
  {
    name: 'token-to-all',
    what: 'what is for one member goes to all',
    double: knetWith(() => ({
      after(knet) {
        knet.unicast = (_, slab, offset, length) => {
          knet.broadcast(slab, offset, length);
          return true;
        };
      },
    })),
  },
];
