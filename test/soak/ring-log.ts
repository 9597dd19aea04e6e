import { ConfdbClient } from '@coterie/engine-confdb/client';

export interface Restart {
  readonly node: number;
  readonly signal: 'SIGTERM' | 'SIGKILL';
}

/** One node's record of a ring change, from the keys `runtime.ring.changes.*`. */
export interface NodeRecord {
  /** A node numbers its records from 1. */
  readonly position: number;
  readonly time: string;
  readonly ring: string;
  readonly joined: string;
  readonly left: string;
  /** The reason why the node has left its previous ring. */
  readonly code: string;
}

export interface RingChange extends Pick<NodeRecord, 'time' | 'ring' | 'joined' | 'left'> {
  /** The restart that explains the change, if there is one. */
  readonly restart: Restart | undefined;
  /** The reason of each node. Nodes that have only followed another node report `join`. */
  readonly causes: Record<number, string>;
}

const PREFIX = 'runtime.ring.changes.';

/** Collects the ring changes of one node, the witness, with the causes that all nodes give for them. */
export class RingLog {
  readonly changes: RingChange[] = [];
  /** Describes the changes that remain unexplained, because the witness has no record or no cause for them. */
  readonly gaps: string[] = [];
  /** The restart that is in progress. */
  restart: Restart | undefined;
  private position: number | undefined;

  constructor(private readonly witness: number) {}

  /** Adds the records of a node, which may repeat earlier ones. The witness's first records predate the run. */
  add(node: number, records: readonly NodeRecord[]): void {
    if (node === this.witness) {
      this.position ??= records.at(-1)?.position ?? 0;
      for (const record of records) if (record.position > this.position) this.append(record);
    }
    for (const { ring, code } of records) {
      const change = this.changes.findLast((each) => each.ring === ring);
      if (change !== undefined) change.causes[node] = code;
    }
  }

  private append({ position, time, ring, joined, left, code }: NodeRecord): void {
    const missed = position - this.position! - 1;
    if (missed > 0) this.gaps.push(`the records of ${missed} ring changes before ${time} are lost`);
    if (code === '') this.gaps.push(`the ring change at ${time} has no cause`);
    this.position = position;
    // A restart explains only that its own node leaves or joins. Any other change during the restart has another cause.
    const moved = new Set(`${joined} ${left}`.trim().split(' '));
    const isExplained = moved.size === 1 && moved.has(`${this.restart?.node}`);
    this.changes.push({
      time,
      ring,
      joined,
      left,
      restart: isExplained ? this.restart : undefined,
      causes: {},
    });
  }
}

/** Returns the last ten ring changes of a node, oldest first. */
export async function readRecords(runDir: string, wait: number): Promise<NodeRecord[]> {
  await using database = await ConfdbClient.connect({ runDir, wait });
  const keys = new Map<string, unknown>();
  for await (const { key, value } of database.iterate(PREFIX))
    keys.set(key.slice(PREFIX.length), value.value);
  const positions = [...new Set([...keys.keys()].map((key) => parseInt(key, 10)))].sort((a, b) => a - b);
  return positions.flatMap((position) => {
    const fields = ['at', 'ring', 'joined', 'left', 'code'].map((name) => keys.get(`${position}.${name}`));
    // A ring change during the iteration adds one record and deletes another, and so may leave both incomplete.
    if (fields.includes(undefined)) return [];
    const [at, ring, joined, left, code] = fields.map(String) as [string, string, string, string, string];
    return { position, time: new Date(Number(at)).toISOString(), ring, joined, left, code };
  });
}
