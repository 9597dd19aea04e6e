import {
  Complaints,
  CsError,
  type Clock,
  type Connection,
  type Database,
  type Limit,
  type Logger,
  type Peer,
} from '@coterie/contract';
import type { RefusalRegistry } from '@coterie/observe';
import type { ClusterState } from '../engines/cluster-state.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { FIRST_FREE_SERVICE } from '../engines/service-numbers.js';

export const MAX_CONNECTIONS = 1024;
export const MAX_CONNECTIONS_OF_A_USER = 64;
/** An administrator's diagnostic tools may exceed both limits by this many connections. */
export const RESERVED_CONNECTIONS = 32;

const CLOSE_CLIENTS =
  'Make programs reuse their clients and close unused clients. "coterie db tree stats.ipcs" lists the connections.';

const CONNECTIONS: Limit = {
  name: 'connections',
  what: `Programs have reached the limit of ${MAX_CONNECTIONS} connections, beyond which they are refused.`,
  hint: CLOSE_CLIENTS,
};

const USER_CONNECTIONS: Limit = {
  name: 'user_connections',
  what: `A program was refused, because its user has ${MAX_CONNECTIONS_OF_A_USER} connections.`,
  hint: CLOSE_CLIENTS,
};

/** What is needed to decide who may connect. */
export interface AdmissionPorts {
  readonly state: ClusterState;
  readonly database: Pick<Database, 'get'>;
  /** The daemon's user, or -1 if it is unknown. */
  readonly uid: number;
  readonly clock: Clock;
  readonly refusals: RefusalRegistry;
  readonly log: Logger;
}

type Refusal = { readonly error: number; readonly reason: string };

/** Decides which local programs may connect to an engine, and which of them may only read. */
export class Admission {
  /** The number of refused connections and requests, by reason. */
  readonly refused = { access: 0, limit: 0, early: 0, held: 0, service: 0, request: 0 };
  private total = 0;
  private readonly ofUser = new Map<number, number>();
  private readonly complaints: Complaints;

  constructor(private readonly ports: AdmissionPorts) {
    this.complaints = new Complaints(ports.log, ports.clock);
  }

  /** Returns why the connection is refused. If it is admitted, it counts towards the limits until {@link release}. */
  admit({ peer, diagnostic }: Connection, running: RunningEngine): Refusal | undefined {
    const denial = this.mayChange(peer) ? undefined : this.whyNotRead(peer, running);
    if (denial !== undefined) return this.refuse('access', peer, CsError.ACCESS, denial);
    return this.whyNotYet(running) ?? this.claim(peer, diagnostic === true);
  }

  /** Frees the place of a connection that has ended. */
  release({ uid }: Peer): void {
    this.total--;
    const others = this.ofUser.get(uid)! - 1;
    if (others === 0) this.ofUser.delete(uid);
    else this.ofUser.set(uid, others);
  }

  /**
   * Applies the rules of corosync_ipc for users who may do everything. If the user is unknown, the permissions of the
   * socket have decided.
   */
  mayChange({ uid, gid }: Peer): boolean {
    if (uid === -1 || uid === 0 || gid === 0 || uid === this.ports.uid) return true;
    return this.isListed(['uidgid', 'uidgid.config'], uid, gid);
  }

  isAdministrator({ uid }: Peer): boolean {
    return uid <= 0 || uid === this.ports.uid;
  }

  /** Counts the refusal of a connection or a request, and logs it at most once a minute for each user. */
  refuse(kind: 'access' | 'limit', { uid }: Peer, error: CsError, reason: string): Refusal {
    this.refused[kind]++;
    this.complaints.warn(`a program of user ${uid} was refused: ${reason}`, `${uid}`);
    return { error, reason };
  }

  /** Coterie's own services give a reader the status. The engines of applications hold data, and must be listed. */
  private whyNotRead({ uid, gid }: Peer, { identity: { name, service } }: RunningEngine): string | undefined {
    if (!this.isListed(['readers'], uid, gid)) return 'it is not allowed to connect (uidgid, readers)';
    if (service < FIRST_FREE_SERVICE || this.isListed([`readers.engines.${name}`], uid, gid))
      return undefined;
    return `it has read-only access, and its readers section in corosync.conf lacks "engines: ${name}"`;
  }

  private whyNotYet({ identity: { name }, participation }: RunningEngine): Refusal | undefined {
    if (!this.ports.state.open) {
      const { stall } = this.ports.state;
      const reason = stall ? `the ring is stalled: ${stall.reason}` : 'not synchronised yet, or leaving';
      return this.postpone('early', reason);
    }
    const suspended = participation.suspended ?? participation.excluded;
    if (suspended !== undefined) return this.postpone('held', `${name} is suspended: ${suspended}`);
    if (participation.lacksProvider) {
      this.refused.service++;
      return { error: CsError.NOT_SUPPORTED, reason: `${name} ${participation.verdict!.reason}` };
    }
    if (participation.backlog === undefined) return undefined;
    return this.postpone('early', `${name} still gets its state from the other members`);
  }

  private postpone(kind: 'early' | 'held', reason: string): Refusal {
    this.refused[kind]++;
    return { error: CsError.TRY_AGAIN, reason };
  }

  private claim(peer: Peer, diagnostic: boolean): Refusal | undefined {
    const refusals = this.ports.refusals.of('ipc');
    const ofUser = this.ofUser.get(peer.uid) ?? 0;
    const reserved = diagnostic && this.isAdministrator(peer) ? RESERVED_CONNECTIONS : 0;
    const isFull = this.total >= MAX_CONNECTIONS + reserved;
    // One user must not take the connections of all others. There is no limit for root, who has daemons that need
    // many.
    if (isFull || (peer.uid > 0 && ofUser >= MAX_CONNECTIONS_OF_A_USER + reserved)) {
      refusals.report(isFull ? CONNECTIONS : USER_CONNECTIONS);
      return this.refuse('limit', peer, CsError.NO_RESOURCES, 'too many connections');
    }
    this.ofUser.set(peer.uid, ofUser + 1);
    // With as many clients of libqb, its front-end refuses the next ones without asking the router.
    if (++this.total === MAX_CONNECTIONS) refusals.report(CONNECTIONS, 0);
    return undefined;
  }

  /** Returns whether the user or the group is in one of these lists of the database. */
  private isListed(lists: readonly string[], uid: number, gid: number): boolean {
    const { database } = this.ports;
    return lists.some((list) =>
      [`${list}.uid.${uid}`, `${list}.gid.${gid}`].some((key) => database.get(key)?.value === 1),
    );
  }
}
