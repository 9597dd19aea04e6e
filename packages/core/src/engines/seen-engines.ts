import type { NodeId, Storage } from '@coterie/contract';
import { attempt } from '@coterie/contract/internal';
import { fileOf } from './state-folder.js';

const SEEN = 'seen';
/** Far more engines than a node can synchronise, and far more nodes than a ring has. */
const MAX_RECORDED = 1024;

/** Records the engines that other members ran before this node had them, so that it founds no second state. */
export class SeenEngines {
  /** The founders that are saved or being saved, by engine. */
  private readonly marked = new Map<string, readonly NodeId[]>();

  constructor(
    private readonly me: NodeId,
    private readonly storage: Storage,
  ) {}

  /** Returns the non-voters that ran the engine before any voter did, or undefined if it was never seen. */
  founders(engine: string): readonly NodeId[] | undefined {
    const file = attempt(() => this.storage.read(fileOf(engine, this.me, SEEN)));
    if (file === undefined) return undefined;
    const ids = new TextDecoder().decode(file).split(' ', MAX_RECORDED).map(Number);
    return ids.filter((id) => id > 0 && id === id >>> 0);
  }

  mark(engine: string, founders: readonly NodeId[]): void {
    const { marked, storage, me } = this;
    const known = marked.get(engine);
    if (known ? founders.every((node) => known.includes(node)) : marked.size >= MAX_RECORDED) return;
    const all = [...new Set([...(known ?? this.founders(engine) ?? []), ...founders])].slice(0, MAX_RECORDED);
    marked.set(engine, all);
    // The next synchronisation tries again.
    storage
      .save(fileOf(engine, me, SEEN), new TextEncoder().encode(all.join(' ')))
      .catch(() => marked.delete(engine));
  }
}
