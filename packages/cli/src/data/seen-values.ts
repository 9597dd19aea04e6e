import { randomInt } from 'node:crypto';

const FIRST_SLOTS = 1024;
/** Two halves of a hash, and a line. */
const SLOT_WORDS = 3;

/** The line on which each text has first appeared. It keeps 64 bits of a hash in place of a text, so millions fit. */
export class SeenValues {
  private slots = new Uint32Array(SLOT_WORDS * FIRST_SLOTS);
  private count = 0;
  /** A file that is refused for a collision passes in the next run. */
  private readonly seeds = [randomInt(2 ** 32), randomInt(2 ** 32)] as const;

  /** Returns the earlier line with this text. @param line from 1 */
  add(text: string, line: number): number | undefined {
    let [low, high] = this.seeds;
    for (let at = 0; at < text.length; at++) {
      low = mix(low ^ text.charCodeAt(at), 0x85ebca6b);
      high = mix(high + low, 0xc2b2ae35);
    }
    const slot = this.find(low, high);
    if (this.slots[slot + 2] !== 0) return this.slots[slot + 2];
    this.put(slot, low, high, line);
    if (4 * SLOT_WORDS * ++this.count > 3 * this.slots.length) this.grow();
    return undefined;
  }

  private find(low: number, high: number): number {
    const { slots } = this;
    let slot = SLOT_WORDS * (high % (slots.length / SLOT_WORDS));
    while (slots[slot + 2] !== 0 && (slots[slot] !== low || slots[slot + 1] !== high))
      slot = (slot + SLOT_WORDS) % slots.length;
    return slot;
  }

  private put(slot: number, low: number, high: number, line: number): void {
    this.slots[slot] = low;
    this.slots[slot + 1] = high;
    this.slots[slot + 2] = line;
  }

  private grow(): void {
    const old = this.slots;
    this.slots = new Uint32Array(2 * old.length);
    for (let slot = 0; slot < old.length; slot += SLOT_WORDS)
      if (old[slot + 2] !== 0)
        this.put(this.find(old[slot]!, old[slot + 1]!), old[slot]!, old[slot + 1]!, old[slot + 2]!);
  }
}

function mix(value: number, factor: number): number {
  const product = Math.imul(value, factor);
  return (product ^ (product >>> 15)) >>> 0;
}
