import {
  CoterieError,
  sameRing,
  type FailureTimeouts,
  type NodeId,
  type QuorumControl,
  type QuorumForecast,
  type RingId,
  type RingStall,
  type View,
} from '@coterie/contract';
import type { CustodyVerdict } from '@coterie/contract/host';
import { Listeners } from './listeners.js';

/** What the engines of one daemon know about the ring. The executive keeps it up to date. */
export class ClusterState implements QuorumControl {
  view: View;
  /** The nodes of the nodelist. */
  nodes: readonly NodeId[] = [];
  /** True from a transitional configuration to the regular one. */
  transitional = false;
  /** True from the installation of a regular configuration to the end of its synchronisation. */
  synchronising = false;
  /** Whether clients may connect, as they may from the end of the first synchronisation until the node leaves. */
  open = false;
  /** Whether the daemon is about to leave. */
  leaving = false;
  /** Undefined while the ring makes progress. */
  stall: RingStall | undefined;
  /** The quorum provider's last verdict, or true if there is no provider. */
  verdict = true;
  provided = false;
  /** See `Cluster.quorateIn`. */
  quorateIn = 0;
  reason = '';
  /** Called when this node finds the ring quorate before another member has reported that. */
  quorumFound: () => void = () => undefined;
  failureTimeouts: () => FailureTimeouts | undefined = () => undefined;
  /** See `Cluster.lease`. */
  lease: () => number = () => Infinity;
  /** The provider's forecast for Totem, or undefined if there is no provider. */
  outlook: QuorumForecast | undefined;
  private readonly changed: Listeners<boolean>;
  private readonly spoken: Listeners<void>;
  /** The sequence of the ring that the provider's last verdict is about. */
  private judged = 0;
  /** Whether an engine has asked about a ring without a verdict, and may be waiting for one. */
  private awaited = false;
  /** Whether a positive verdict is kept from the engines: see `ForgottenLeases`. */
  isWithheld = false;

  /** @param provider the value of `quorum.provider` */
  constructor(
    readonly nodeId: NodeId,
    private readonly provider: string | undefined,
    private readonly failed: (error: unknown) => void,
  ) {
    this.view = { ring: { representative: nodeId, sequence: 0 }, members: [nodeId] };
    this.changed = new Listeners(failed);
    this.spoken = new Listeners(failed);
  }

  provide(name: string): boolean {
    if (name !== this.provider) return false;
    if (this.provided)
      throw new CoterieError('COTERIE_E_QUORUM_PROVIDER', `two engines provide the quorum provider ${name}`);
    this.provided = true;
    // There is no quorum before the provider has given its first verdict.
    this.verdict = false;
    this.outlook = {
      possible: (nodes) => {
        const { members } = this.view;
        return 2 * members.filter((id) => nodes.includes(id)).length >= members.length;
      },
      resign: () => undefined,
    };
    return true;
  }

  forecast(forecast: QuorumForecast): void {
    if (!this.provided) return;
    this.outlook = {
      possible: (nodes) => {
        let possible = true;
        this.tell(() => (possible = forecast.possible(nodes)));
        return possible;
      },
      resign: (nodes) => this.tell(() => forecast.resign(nodes)),
    };
  }

  /** See `Cluster.quorate`. */
  get quorate(): boolean {
    if (!this.provided || (this.judged === this.view.ring.sequence && !this.isWithheld)) return this.verdict;
    this.awaited = true;
    return false;
  }

  /** Whether the provider finds the current ring quorate, for callers that do not wait for the verdict. */
  get foundQuorate(): boolean {
    return this.verdict && (!this.provided || this.judged === this.view.ring.sequence);
  }

  /** Returns whether a replicated engine with this verdict on its state is about to learn if it may accept writes. */
  isUndecided(verdict: CustodyVerdict | undefined): boolean {
    return (
      this.foundQuorate && (verdict?.kind === 'pending' || (verdict?.kind === 'writable' && this.isWithheld))
    );
  }

  /** Keeps a positive verdict from the engines, or passes it on to them. */
  withhold(isWithheld: boolean): void {
    const isReleased = this.isWithheld && !isWithheld;
    this.isWithheld = isWithheld;
    if (isReleased && this.foundQuorate) this.set(true, this.reason);
  }

  set(quorate: boolean, reason = ''): void {
    const changed = quorate !== this.verdict || (quorate && this.awaited);
    this.verdict = quorate;
    this.judged = this.view.ring.sequence;
    const isDeferred = quorate && this.isWithheld;
    this.awaited = changed && isDeferred;
    this.reason = reason;
    this.noteQuorum();
    this.spoken.call();
    if (changed && !isDeferred) this.changed.call(quorate);
  }

  /** Called when the engines of all members have synchronised, and ordinary messages resume. */
  synchronised(): void {
    this.synchronising = false;
    this.noteQuorum();
  }

  private noteQuorum(): void {
    const { sequence } = this.view.ring;
    if (!this.provided || !this.verdict || this.judged !== sequence || this.synchronising) return;
    if (this.quorateIn === sequence) return;
    this.quorateIn = sequence;
    this.quorumFound();
  }

  /**
   * Called when a member finds its ring quorate. The provider may judge differently on another member, for example on
   * one that has just started. But all members have the changes that the quorate ones have allowed.
   */
  quorumReported(ring: RingId): void {
    if (sameRing(ring, this.view.ring)) this.quorateIn = ring.sequence;
  }

  onQuorum(listener: (quorate: boolean) => void): () => void {
    return this.changed.add(listener);
  }

  onSet(listener: () => void): void {
    this.spoken.add(listener);
  }

  private tell(call: () => void): void {
    try {
      call();
    } catch (error) {
      this.failed(error);
    }
  }
}
