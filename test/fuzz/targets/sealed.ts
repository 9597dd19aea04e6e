import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { type Material, Mutator } from '@coterie/test-support/hostile-input/mutate';
import { openSealer, type PacketList, type Sealer, type SealingSettings } from '@coterie/transport-knet';
import { decoder, type Target } from '../target.js';

const key = Uint8Array.from({ length: 256 }, (_, index) => index * 7 + 1);
/** Bytes before and after a packet, which the sealer must not change. */
const MARGIN = 64;
const MARK = 0x5a;

/** Opens the sealer of node:crypto, even if there is a faster one. */
function slowSealer(settings: SealingSettings): Sealer {
  const before = process.env['COTERIE_KNET_SEALING'];
  process.env['COTERIE_KNET_SEALING'] = 'node';
  try {
    return openSealer(settings, key);
  } finally {
    if (before === undefined) delete process.env['COTERIE_KNET_SEALING'];
    else process.env['COTERIE_KNET_SEALING'] = before;
  }
}

function list(lengths: readonly number[]): PacketList {
  return {
    count: lengths.length,
    offsets: new Uint32Array(lengths.length),
    lengths: Uint32Array.from(lengths),
  };
}

const ways = (
  [
    { cipher: 'aes256', hash: 'sha256' },
    { cipher: 'aes128', hash: 'sha1' },
    { cipher: 'none', hash: 'sha512' },
  ] as const
).map((settings) => ({ settings, fast: openSealer(settings, key), slow: slowSealer(settings) }));
type Way = (typeof ways)[number];

/** Packets of several lengths, sealed with each method. */
const material: Material = {
  seeds: ways.flatMap(({ slow }) =>
    [1, 15, 16, 26, 300, 1423].map((length) => {
      const sealed = new Uint8Array(slow.sealedLength(length));
      slow.seal(new Uint8Array(length).fill(length), list([length]), sealed, 0, list([0]));
      return sealed;
    }),
  ),
};
/** Bytes in front of an input: the method, and 1 if the sender has the key and authenticates the packet after its mutation. */
const mutator = new Mutator(9000, 2);
const head = new Uint8Array(2);

function authenticate({ settings, slow }: Way, packet: Uint8Array): void {
  const length = slow.sealedLength(1) - (settings.cipher === 'none' ? 1 : 32);
  if (packet.length < length) return;
  const body = packet.subarray(0, packet.length - length);
  packet.set(createHmac(settings.hash, key).update(body).digest(), body.length);
}

/** Returns the content of the packet, or undefined if the sealer refused it. */
function open(sealer: Sealer, packet: Uint8Array, mayChange: boolean): Uint8Array | undefined {
  const memory = new Uint8Array(packet.length + 2 * MARGIN).fill(MARK);
  memory.set(packet, MARGIN);
  const one = list([packet.length]);
  one.offsets[0] = MARGIN;
  sealer.open(memory, one);
  const outside = [...memory.subarray(0, MARGIN), ...memory.subarray(MARGIN + packet.length)];
  assert.ok(
    outside.every((byte) => byte === MARK),
    'wrote outside of the packet',
  );
  const [offset, length] = [one.offsets[0], one.lengths[0]!];
  if (length === 0) {
    const same = Buffer.compare(memory.subarray(MARGIN, MARGIN + packet.length), packet) === 0;
    assert.ok(mayChange || same, 'changed a packet that it refused');
    return undefined;
  }
  assert.ok(
    offset >= MARGIN && offset + length <= MARGIN + packet.length,
    'found something outside of the packet',
  );
  return memory.subarray(offset, offset + length);
}

export const sealed: Target = decoder({
  name: 'sealed',
  about: 'sealed packets from senders with and without the key',
  inputs: 500_000,
  generate(random) {
    head[0] = random.below(ways.length);
    head[1] = random.below(2);
    return mutator.next(random, material, head);
  },
  decode(input) {
    const way = ways[(input[0] ?? 0) % ways.length]!;
    const hasKey = input[1] === 1;
    const packet = Uint8Array.from(input.subarray(2));
    if (hasKey) authenticate(way, packet);
    const content = open(way.fast, packet, hasKey);
    const same = open(way.slow, packet, hasKey);
    assert.equal(content && Buffer.from(content).toString('hex'), same && Buffer.from(same).toString('hex'));
    if (content === undefined) return hasKey ? 'refused from who has the key' : 'refused';
    return hasKey ? 'opened from who has the key' : 'opened';
  },
});
