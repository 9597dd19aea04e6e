import {
  Session,
  sameSession,
  type Client,
  type Cluster,
  type NodeId,
  type Outbox,
  type Random,
  type Sessions,
  type SyncDelivery,
  type ViewChange,
} from '@coterie/contract';
import { syncDelivery } from '@coterie/contract/host';
import type { ClusterState } from './cluster-state.js';
import type { Guard } from './guard.js';
import type { RingFollower } from './ring-follower.js';

/** The reason with which clients are disconnected when their node rejoins. */
export const SESSIONS_ENDED = 'this node was apart from the cluster, which has ended its sessions';

/** The function number of the message that announces ended sessions. */
const ENDED = 0xfffd;
/**
 * A client id that means that the engine has started, so all sessions of its earlier incarnations have ended. So have
 * those of nodes that are not in the ring, because a restored state may predate their departure.
 */
const EARLIER = 0;

type Listener = Parameters<Sessions['onEnd']>[0];

/** The SDK's `Sessions` for one instance of an engine. */
export class EngineSessions implements Sessions, RingFollower {
  readonly deliveries: readonly SyncDelivery[] = [
    syncDelivery(ENDED, Session, (message, from) => this.ended(message, from)),
  ];
  private readonly life: number;
  /** The connected programs that have a session, by their ids. */
  private readonly clients = new Map<number, Client>();
  private readonly listeners: Listener[] = [];
  private introduced = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly outbox: Outbox,
    private readonly guard: Guard,
    random: Random,
    private readonly state: Pick<ClusterState, 'open'>,
  ) {
    this.life = random.below(0xffffffff);
  }

  get hasSessions(): boolean {
    return this.clients.size > 0;
  }

  of(client: Client): Session {
    this.clients.set(client.id, client);
    return { node: this.cluster.nodeId, life: this.life, client: client.id };
  }

  client({ node, life, client }: Session): Client | undefined {
    return node === this.cluster.nodeId && life === this.life ? this.clients.get(client) : undefined;
  }

  onEnd(listener: Listener): void {
    this.listeners.push(listener);
  }

  viewChanged({ left }: ViewChange): void {
    if (left.length > 0) this.notify((session) => left.includes(session.node));
  }

  agreed(kept: boolean): void {
    if (kept) return;
    this.introduced = false;
    // The other members ended this node's sessions while it was not in their ring.
    for (const client of [...this.clients.values()]) client.close(SESSIONS_ENDED);
  }

  synchronised(): void {
    if (this.introduced || this.listeners.length === 0) return;
    this.introduced = true;
    this.outbox.send(ENDED, Session, { node: this.cluster.nodeId, life: this.life, client: EARLIER });
  }

  disconnected(client: Client): void {
    // A node that leaves disconnects programs that still run. Their sessions end with the node, as after a crash, so
    // that engines give them time to notice.
    if (!this.clients.delete(client.id) || !this.state.open) return;
    this.outbox.send(ENDED, Session, { node: this.cluster.nodeId, life: this.life, client: client.id });
  }

  private ended(message: Session, from: NodeId): void {
    if (message.node !== from) return;
    if (message.client !== EARLIER) this.notify((session) => sameSession(session, message), message);
    else {
      const { members } = this.cluster.view;
      this.notify(({ node, life }) => (node === from ? life !== message.life : !members.includes(node)));
    }
  }

  private notify(ended: (session: Session) => boolean, only?: Session): void {
    for (const listener of this.listeners)
      this.guard.runReplicated('a listener of sessions', () => listener(ended, only), undefined);
  }
}
