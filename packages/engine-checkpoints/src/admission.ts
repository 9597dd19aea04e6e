import {
  CsError,
  sameRing,
  type Client,
  type Cluster,
  type Config,
  type RingId,
  type Session,
  type Sessions,
  type StateSynchroniser,
} from '@coterie/sdk';
import { text } from './state-entry.js';
import type { Table } from './table.js';
import type { Tables } from './tables.js';
import type { Uploads } from './uploads.js';
import { MAX_KEY, MAX_VALUE } from './wire.js';
import type { Responder } from './write-replies.js';

const MIB = 1024 * 1024;

export type Accepted = Readonly<{ session: Session; accepted: RingId }>;

/** Decides whether this node takes a change: it needs quorum, memory, and for a durable table working disks. */
export class Admission {
  constructor(
    private readonly cluster: Cluster,
    private readonly sessions: Sessions,
    private readonly config: Config<{ memory: number }>,
    private readonly tables: Tables,
    private readonly uploads: Uploads,
    private readonly replication: StateSynchroniser,
  ) {}

  /** Only a quorate member takes a request that changes something. Returns undefined if it has refused this one. */
  accept(client: Client, request: number, durable = false, reply: Responder = client): Accepted | undefined {
    const { quorate, view } = this.cluster;
    const refusal = !quorate ? CsError.TRY_AGAIN : durable ? this.durabilityRefusal(false) : undefined;
    if (refusal === undefined) return { session: this.sessions.of(client), accepted: view.ring };
    reply.respond(request, refusal);
    return undefined;
  }

  isAccepted({ accepted }: Accepted): boolean {
    return sameRing(accepted, this.cluster.view.ring);
  }

  /**
   * Why this node does not take a value of this size. Only the node of the program asks, before it sends anything, so
   * members with different limits cannot diverge.
   */
  refusal(client: Client, table: Table, key: Uint8Array, size: number): CsError | undefined {
    if (key.length > MAX_KEY) return CsError.NAME_TOO_LONG;
    if (size > Math.min(MAX_VALUE, table.record.limits.valueSize || Infinity)) return CsError.TOO_BIG;
    const uploaded = this.uploads.size === 0 ? 0 : this.uploads.sizeOf(this.sessions.of(client));
    return this.fits(table.growth(text(key), size), uploaded) ? undefined : CsError.NO_SPACE;
  }

  /** What needs no more memory fits even above the limit. `uploaded` bytes of the uploads do not count. */
  fits(growth: number, uploaded = 0): boolean {
    const { tables, uploads, config } = this;
    return (
      growth <= 0 || tables.usage.bytes + uploads.size - uploaded + growth <= config.section.memory * MIB
    );
  }

  get hasStore(): boolean {
    return this.replication.disks !== 'missing';
  }

  /** Why a durable table cannot change. A node without a store can use such a table, and cannot create one. */
  durabilityRefusal(creates: boolean): CsError | undefined {
    const { disks } = this.replication;
    if (creates && disks === 'missing') return CsError.NOT_SUPPORTED;
    return disks === 'failing' ? CsError.NO_SPACE : undefined;
  }
}
