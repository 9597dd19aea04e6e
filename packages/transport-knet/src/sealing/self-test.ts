import type { SealingSettings } from './algorithms.js';
import { NodeSealer } from './node-sealer.js';
import type { PacketList, Sealer } from './sealer.js';

const SETTINGS: SealingSettings = { cipher: 'aes256', hash: 'sha256' };
const KEY = Uint8Array.from({ length: 256 }, (_, i) => i);
const CONTENT = KEY.subarray(0, 100);
/**
 * OpenSSL 3.0.0 to 3.0.2 computes a wrong HMAC when a context is restarted without its key, which shows in the second
 * packet.
 */
const LENGTHS = [60, 40];

/**
 * Checks a kind of sealer against node:crypto, which keeps no context between packets: each must open what the other
 * has sealed. Returns what is wrong, or undefined.
 */
export function selfTest(make: (settings: SealingSettings, key: Uint8Array) => Sealer): string | undefined {
  const tested = make(SETTINGS, KEY);
  const reference = new NodeSealer(SETTINGS, KEY);
  try {
    if (!opens(reference, tested)) return 'it encrypts packets incorrectly';
    return opens(tested, reference) ? undefined : 'it fails to decrypt valid packets';
  } catch (error) {
    // Some versions of OpenSSL refuse a context that was not restarted, where others compute a wrong hash.
    return (error as Error).message;
  } finally {
    tested.wipe();
    reference.wipe();
  }
}

function opens(receiver: Sealer, sender: Sealer): boolean {
  const list = (): PacketList => ({
    count: LENGTHS.length,
    offsets: Uint32Array.of(0, LENGTHS[0]!),
    lengths: Uint32Array.from(LENGTHS),
  });
  const bytes = new Uint8Array(LENGTHS.length * sender.sealedLength(CONTENT.length));
  const packets = list();
  sender.seal(CONTENT, list(), bytes, 0, packets);
  receiver.open(bytes, packets);
  const opened = Array.from(packets.offsets, (offset, i) =>
    bytes.subarray(offset, offset + packets.lengths[i]!),
  );
  return Buffer.concat(opened).equals(CONTENT);
}
