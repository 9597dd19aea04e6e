import {
  value,
  type Clock,
  type Database,
  type Logger,
  type NodeEvent,
  type NodeId,
} from '@coterie/contract';
import { MirroredKeys } from './mirrored-keys.js';

/** A node flaps if it was evicted this often within the window. */
const MIN_EVICTIONS = 3;
const WINDOW_MS = 120_000;

/** Shows the evidence against nodes in `runtime.ring.quarantined.ID` and `runtime.ring.flapping.ID`. */
export class SickNodes {
  private readonly keys: MirroredKeys;
  private readonly evidence = new Map<NodeId, string>();
  private evictions: { readonly node: NodeId; readonly at: number }[] = [];
  /** The members that have not sent a LEAVE. */
  private staying: readonly NodeId[] = [];

  constructor(
    database: Database,
    private readonly me: NodeId,
    private readonly clock: Clock,
    private readonly log: Logger,
    private readonly emit: (event: NodeEvent) => void,
  ) {
    this.keys = new MirroredKeys(database);
  }

  /** @param evidence undefined if the node is not quarantined any more */
  quarantined(node: NodeId, evidence: string | undefined): void {
    const who = node === this.me ? 'this node' : `node ${node}`;
    if (evidence !== undefined) {
      this.evidence.set(node, evidence);
      this.log.warn(`${who} is quarantined, and stays out of the ring until it is well: ${evidence}`);
      this.emit({ kind: 'asked', code: 'apart', quarantined: node, why: evidence });
    } else if (this.evidence.delete(node)) {
      this.log.info(`the quarantine of ${who} has ended`);
      this.evictions = this.evictions.filter((each) => each.node !== node);
    }
    this.show();
  }

  follow(event: NodeEvent): void {
    if (event.kind === 'regular') this.staying = event.members;
    else if (event.kind === 'join' && event.goodbye)
      this.staying = this.staying.filter((id) => id !== event.from);
    else if (event.kind === 'transitional') this.ringEnded(event.members, event.left);
    // `links` comes once a second.
    else if (event.kind === 'links' && this.evictions.length > 0) this.show();
  }

  /** The smaller side was evicted. */
  private ringEnded(survivors: readonly NodeId[], left: readonly NodeId[]): void {
    const lost = left.filter((id) => this.staying.includes(id));
    const at = this.clock.now();
    for (const node of lost.length > survivors.length ? [this.me] : lost) this.evictions.push({ node, at });
    this.show();
  }

  private show(): void {
    const now = this.clock.now();
    this.evictions = this.evictions.filter(({ at }) => now - at < WINDOW_MS);
    const counts = new Map<NodeId, number>();
    for (const { node } of this.evictions) counts.set(node, (counts.get(node) ?? 0) + 1);
    const texts = [...this.evidence].map(([node, text]): [string, string] => [`quarantined.${node}`, text]);
    for (const [node, count] of counts)
      if (count >= MIN_EVICTIONS && !this.evidence.has(node))
        texts.push([`flapping.${node}`, `it was evicted ${count} times in two minutes`]);
    this.keys.show(texts.map(([key, text]) => [`runtime.ring.${key}`, value.string(text)]));
  }
}
