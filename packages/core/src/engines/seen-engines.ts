import type { NodeId, Storage } from '@coterie/contract';
import { attempt } from '@coterie/contract/internal';
import { fileOf } from './state-folder.js';

// Nodes exchange their sightings in each synchronisation, until they know the engine's voters. If there are two
// sightings of the same node, the sighting from the later ring counts. A node's report contains its nodelist. The node
// adds each sighted node to that list, so that all ring members wait for the sighted node.
//
// A sighting is deleted when its node returns with neither the engine nor the engine's files. If the sighted node has
// no quorum vote, as is the case for a spare, the sighting is also deleted in each of these cases:
// - A voter that is in the nodelist runs the engine on a ring that lacks the sighted node.
// - The engine keeps its state only in memory, and the sighted node begins to stop, or dies.
// - The engine is durable, and the sighted node has stopped without having stored a durable write.
// - Discovery has dropped the sighted node from its list, and no ring member has the engine.

const SEEN = 'seen';
/** The limits of the record: far more engines than a node can synchronise, and nodes than run one before the others. */
const MAX_ENGINES = 256;
const MAX_NODES = 128;

/**
 * What a node holds of an engine's state. Of two sightings on one ring the higher value counts, because it is the more
 * precise or the later one.
 */
export const Holds = { unknown: 0, inMemory: 1, nothing: 2, onDisk: 3 } as const;

export interface Sighting {
  readonly node: NodeId;
  /** The sequence of the ring on which it was made. */
  readonly ring: number;
  readonly holds: number;
}

interface Seen {
  readonly sightings: Map<NodeId, Sighting>;
  /** Whether this node has lacked the engine while others had it. Only then does it keep a file. */
  lacked: boolean;
  /** The text that is saved or being saved. */
  text: string | undefined;
}

/**
 * Records which nodes have run an engine whose voters this node does not know, so that it founds no second state while
 * one of them is absent. The members pass the sightings on, because a node may have no folder, or miss a ring.
 */
export class SeenEngines {
  private readonly engines = new Map<string, Seen>();

  constructor(
    private readonly me: NodeId,
    private readonly storage: Storage,
  ) {
    const suffix = fileOf('', me, SEEN);
    for (const file of attempt(() => storage.list?.()) ?? [])
      if (file.endsWith(suffix)) this.open(file.slice(0, -suffix.length));
  }

  get names(): readonly string[] {
    return [...this.engines.keys()];
  }

  sightings(engine: string): readonly Sighting[] {
    return [...(this.engines.get(engine)?.sightings.values() ?? [])];
  }

  /**
   * Returns the nodes that may have the engine's state, except the `speakers`. Returns undefined if there is none, and
   * this node has not seen the engine itself.
   */
  awaited(engine: string, speakers: readonly NodeId[]): readonly NodeId[] | undefined {
    const lacked = this.open(engine)?.lacked;
    const absent = holders(this.sightings(engine)).filter((node) => !speakers.includes(node));
    return absent.length > 0 || lacked ? absent : undefined;
  }

  /** @param lacking whether this node sees that others have the engine, and lacks it */
  add(engine: string, sightings: readonly Sighting[], lacking: boolean = false): void {
    const seen = this.open(engine);
    if (seen === undefined) return;
    merge(seen, sightings);
    seen.lacked ||= lacking;
    if (seen.lacked) this.save(engine, seen);
  }

  clear(engine: string): void {
    this.engines.get(engine)?.sightings.clear();
    if (this.engines.has(engine)) this.add(engine, []);
  }

  /** Called when a process has died. Its memory is gone with it. */
  died(node: NodeId): void {
    for (const [engine, { sightings }] of this.engines) {
      const last = sightings.get(node);
      if (last?.holds === Holds.inMemory) this.add(engine, [{ ...last, holds: Holds.nothing }]);
    }
  }

  private open(engine: string): Seen | undefined {
    const { engines, storage, me } = this;
    if (engines.has(engine) || engines.size >= MAX_ENGINES) return engines.get(engine);
    const bytes = attempt(() => storage.read(fileOf(engine, me, SEEN)));
    const text = bytes && new TextDecoder().decode(bytes);
    const seen: Seen = { sightings: new Map(), lacked: text !== undefined, text };
    merge(seen, text?.split(' ', 2 * MAX_NODES).map(parse) ?? []);
    engines.set(engine, seen);
    return seen;
  }

  /** Stores an engine's sightings after the plain ids of their holders, which are all that the files of 0.1.6 contain. */
  private save(engine: string, seen: Seen): void {
    const all = [...seen.sightings.values()];
    const text = [...holders(all), ...all.map(({ node, ring, holds }) => `${node}:${ring}:${holds}`)].join(
      ' ',
    );
    if (text === seen.text) return;
    seen.text = text;
    // The next synchronisation tries again.
    this.storage
      .save(fileOf(engine, this.me, SEEN), new TextEncoder().encode(text))
      .catch(() => (seen.text = undefined));
  }
}

function holders(sightings: readonly Sighting[]): NodeId[] {
  return sightings.filter(({ holds }) => holds !== Holds.nothing).map(({ node }) => node);
}

function merge({ sightings }: Seen, news: readonly Sighting[]): void {
  for (const next of news.filter(isValid)) {
    const last = sightings.get(next.node);
    const counts = last ? (next.ring - last.ring || next.holds - last.holds) > 0 : sightings.size < MAX_NODES;
    if (counts) sightings.set(next.node, next);
  }
}

function parse(word: string): Sighting {
  const [node = 0, ring = 0, holds = Holds.unknown] = word.split(':').map(Number);
  return { node, ring, holds };
}

function isValid({ node, ring, holds }: Sighting): boolean {
  return node > 0 && node === node >>> 0 && Number.isSafeInteger(ring) && holds === holds >>> 0;
}
