import type { Cluster, Codec, EngineIdentity, Owner } from '@coterie/contract';
import type { Agreement } from '@coterie/contract/host';
import type { EngineRouter } from '../routing/engine-router.js';
import type { ClusterState } from './cluster-state.js';
import { MESSAGE_HEADER, messageId } from './message-header.js';
import type { Participation } from './participation.js';

/** The SDK's `Cluster` for one instance of an engine. */
export class EngineCluster implements Cluster {
  private scratch = new Uint8Array(4096);
  private scratchView = new DataView(this.scratch.buffer);
  /** A view of {@link scratch} with the size of the last message. Most engines send messages of one size. */
  private header = this.scratch;
  /** Maps each quorum listener to the function that removes it. */
  private readonly listening = new Map<(quorate: boolean) => void, () => void>();
  /** For replicated state: the last value that the listeners got, and whether a ring has been unwritable since. */
  private lastNotified = false;
  private awaited = false;

  constructor(
    private readonly identity: EngineIdentity,
    private readonly participation: Participation,
    private readonly state: ClusterState,
    private readonly sender: Pick<EngineRouter, 'send' | 'room'>,
    readonly shutdown: Cluster['shutdown'],
    private readonly owner?: Pick<Owner, 'bind'>,
  ) {}

  /** Set before the engine synchronises. */
  agreement?: Agreement;

  get nodeId() {
    return this.state.nodeId;
  }

  get view() {
    return this.state.view;
  }

  get nodes() {
    return this.state.nodes;
  }

  get synchronising() {
    return this.state.synchronising;
  }

  get quorate() {
    const { verdict } = this.participation;
    if (verdict === undefined) return this.state.quorate;
    const quorate = verdict.kind === 'writable' && this.state.foundQuorate && !this.state.isWithheld;
    this.awaited ||= !quorate;
    return quorate;
  }

  /**
   * Whether the ring has quorum, but the members have yet to decide whether the engine's state accepts writes, or wait
   * for a lease to end.
   */
  get undecided(): boolean {
    return this.state.isUndecided(this.participation.verdict);
  }

  /**
   * Notifies the listeners if the provider or the replication has changed {@link quorate}. A pending verdict changes
   * nothing.
   */
  judged(notify: (call: () => void) => void): void {
    const { participation, state } = this;
    const kind = participation.verdict?.kind;
    if (kind === undefined) return;
    const quorate = kind === 'writable' && state.foundQuorate && !state.isWithheld;
    if (!quorate && kind !== 'waiting' && state.verdict) return;
    if (quorate === this.lastNotified && !(quorate && this.awaited)) return;
    this.lastNotified = quorate;
    this.awaited = false;
    for (const listener of [...this.listening.keys()]) notify(() => listener(quorate));
  }

  get quorateIn() {
    return this.state.quorateIn;
  }

  get failureTimeouts() {
    return this.state.failureTimeouts();
  }

  get lease() {
    return this.state.lease();
  }

  get wire() {
    return this.participation.wire;
  }

  /** @param safe marks the message: see `SafeDelivery` of the SDK */
  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array, safe = false): boolean {
    if (this.participation.suspended !== undefined) return false;
    const length = MESSAGE_HEADER + codec.size(value);
    if (length > this.scratch.length) this.grow(length);
    this.scratchView.setUint32(0, messageId(this.identity.service, fn), true);
    this.scratchView.setInt32(8, length + (tail?.length ?? 0), true);
    this.participation.callers?.stamp(this.scratchView);
    codec.encode(value, this.scratchView, MESSAGE_HEADER);
    if (this.header.length !== length) this.header = this.scratch.subarray(0, length);
    return this.sender.send(this.identity, fn, this.header, tail, safe);
  }

  room(bytes: number): boolean {
    return this.sender.room(bytes);
  }

  onQuorum(listener: (quorate: boolean) => void): () => void {
    const bound = this.owner?.bind('a listener of quorum', listener) ?? listener;
    const end = this.state.onQuorum((quorate) => this.participation.verdict ?? bound(quorate));
    this.listening.get(listener)?.();
    this.listening.set(listener, end);
    return () => {
      this.listening.delete(listener);
      end();
    };
  }

  /** Removes the instance's listeners. */
  end(): void {
    for (const end of this.listening.values()) end();
    this.listening.clear();
  }

  private grow(length: number): void {
    this.scratch = new Uint8Array(2 ** Math.ceil(Math.log2(length)));
    this.scratchView = new DataView(this.scratch.buffer);
    this.header = this.scratch;
  }
}
