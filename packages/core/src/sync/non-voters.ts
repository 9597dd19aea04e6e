import type { Logger, NodeId, Storage, View } from '@coterie/contract';
import { attempt } from '@coterie/contract/internal';

/** Far more non-voters than a ring can have at a time. Beyond that, a node forgets those that hold no lease. */
export const MAX_SIGHTINGS = 512;
const ENTRY = /^([1-9]\d{0,9}):(\d{1,15}):([01])$/;

/** What one node last knew about a non-voter. */
export interface Sighting {
  readonly node: NodeId;
  /** Whether the non-voter may hold a lease. */
  readonly mayHold: boolean;
  /**
   * A ring sequence. If the non-voter may hold a lease, this is the last ring that it has shared with this node. If it
   * has stopped, it holds no lease from this ring or from an earlier one. If it has only been evicted, this is 0.
   */
  readonly ring: number;
}

/** Returns the non-voters that may hold a lease, because no node has seen them stop since they were last sighted. */
export function holdersAmong(sightings: readonly Sighting[]): NodeId[] {
  const hasStopped = ({ node, ring }: Sighting): boolean =>
    sightings.some((other) => other.node === node && !other.mayHold && other.ring >= ring);
  return [...new Set(sightings.filter((each) => each.mayHold && !hasStopped(each)).map(({ node }) => node))];
}

/**
 * Records which non-voters may hold a lease from this node. The record is also kept in the state folder, because after
 * a restart nothing else shows that a listed non-voter has stopped, or that an unlisted one exists.
 */
export class NonVoters {
  private readonly sightings = new Map<NodeId, Sighting>();
  private readonly file: string;
  /** The text that is saved or being saved, or undefined if the last attempt has failed. */
  private text: string | undefined;

  constructor(
    me: NodeId,
    private readonly storage: Pick<Storage, 'read' | 'save'>,
    private readonly log: Logger,
  ) {
    this.file = `nonvoters_${me}`;
    this.text = new TextDecoder().decode(attempt(() => storage.read(this.file)));
    // A damaged entry counts as a missing one, so the node then waits for a listed non-voter.
    for (const word of this.text.split(' ', MAX_SIGHTINGS)) {
      const [, node = 0, ring = 0, mayHold] = ENTRY.exec(word)?.map(Number) ?? [];
      if (node > 0 && node === node >>> 0) this.sightings.set(node, { node, ring, mayHold: mayHold === 1 });
    }
  }

  get all(): readonly Sighting[] {
    return [...this.sightings.values()];
  }

  /** Called when a ring is installed. Its non-voters may get a lease with quorum, whatever this node's verdict will be. */
  met({ ring, members }: View, isVoter: (node: NodeId) => boolean): void {
    for (const node of members)
      if (isVoter(node)) this.sightings.delete(node);
      else this.sightings.set(node, { node, ring: ring.sequence, mayHold: true });
  }

  /** Called when a member has said goodbye. @param quorateIn the sequence of the last ring that had quorum */
  stopped(node: NodeId, quorateIn: number): void {
    if (this.sightings.has(node)) this.sightings.set(node, { node, ring: quorateIn, mayHold: false });
  }

  /** Called when the engines have quorum without these non-voters, whose leases must therefore have ended. */
  outlasted(nodes: readonly NodeId[]): void {
    for (const node of nodes)
      if (this.sightings.get(node)?.mayHold !== false)
        this.sightings.set(node, { node, ring: 0, mayHold: false });
  }

  /** Saves the record in the background if it has changed. A cluster without non-voters never gets the file. */
  save(): void {
    const excess = this.all.toSorted((a, b) => Number(b.mayHold) - Number(a.mayHold)).slice(MAX_SIGHTINGS);
    for (const { node } of excess) this.sightings.delete(node);
    const text = this.all.map(({ node, ring, mayHold }) => `${node}:${ring}:${Number(mayHold)}`).join(' ');
    if (text === this.text) return;
    this.text = text;
    this.storage.save(this.file, new TextEncoder().encode(text)).catch((error: unknown) => {
      // The next change of the ring tries again.
      this.text = undefined;
      this.log.warn(`could not record which non-voters hold a lease: ${String(error)}`);
    });
  }
}
