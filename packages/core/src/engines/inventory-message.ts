import { bytes, list, struct, u8, u16, u32, type NodeId } from '@coterie/contract';
import type { Sighting } from './seen-engines.js';

export const NAME = /^\w[\w-]{0,99}$/;
/** The most items in an inventory: far more engines than a node can synchronise. */
const MAX_ITEMS = 1024;
/** Marks an item whose numbers are sightings. No engine's name contains this character. */
const SIGHTED = '?';
const WORDS_PER_SIGHTING = 4;

/** `held`: the node has files of the engine, but cannot run it. */
export const Status = { held: 0, current: 1, retired: 2, dormant: 3 } as const;
const Item = struct({ status: u8, size: u8, count: u16, words: list(u32, 'count'), name: bytes('size') });
const Message = struct({ incarnation: u32, items: list(Item) });

export interface Item {
  readonly status: number;
  readonly voters: readonly NodeId[];
}

/** One node's inventory. The keys are the names of engines. */
export interface InventoryMessage {
  readonly incarnation: number;
  readonly items: ReadonlyMap<string, Item>;
  readonly sightings: ReadonlyMap<string, readonly Sighting[]>;
}

export function encodeInventory({ incarnation, items, sightings }: InventoryMessage): Uint8Array {
  const item = (name: string, status: number, words: readonly number[]) => ({
    name: new TextEncoder().encode(name),
    status,
    words,
  });
  const engines = valid(items).map(([name, { status, voters }]) => item(name, status, voters));
  const sighted = valid(sightings).map(([name, all]) => item(SIGHTED + name, 0, all.flatMap(wordsOf)));
  const message = { incarnation, items: [...engines, ...sighted.filter(({ words }) => words.length > 0)] };
  const data = new Uint8Array(Message.size(message));
  Message.encode(message, new DataView(data.buffer), 0);
  return data;
}

export function decodeInventory(data: Uint8Array): InventoryMessage | undefined {
  const message = Message.decode(new DataView(data.buffer, data.byteOffset), 0, data.length);
  if (!message.ok) return undefined;
  const items = new Map<string, Item>();
  const sightings = new Map<string, readonly Sighting[]>();
  for (const { status, words, name: text } of message.value.items.slice(0, MAX_ITEMS)) {
    const name = String.fromCharCode(...text);
    if (name.startsWith(SIGHTED)) sightings.set(name.slice(SIGHTED.length), sightingsIn(words));
    else items.set(name, { status, voters: words });
  }
  const { incarnation } = message.value;
  return { incarnation, items: new Map(valid(items)), sightings: new Map(valid(sightings)) };
}

function valid<T>(byName: ReadonlyMap<string, T>): [string, T][] {
  return [...byName].filter(([name]) => NAME.test(name));
}

function wordsOf({ node, ring, holds }: Sighting): number[] {
  return [node, ring >>> 0, Math.floor(ring / 2 ** 32), holds];
}

function sightingsIn(words: readonly number[]): Sighting[] {
  return Array.from({ length: Math.floor(words.length / WORDS_PER_SIGHTING) }, (_, i) => {
    const [node = 0, low = 0, high = 0, holds = 0] = words.slice(
      WORDS_PER_SIGHTING * i,
      WORDS_PER_SIGHTING * (i + 1),
    );
    return { node, ring: high * 2 ** 32 + low, holds };
  });
}
