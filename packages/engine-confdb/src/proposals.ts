import {
  CsError,
  type Cluster,
  type DatabaseValue,
  type Stability,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import type { Change, ChangeDone } from './change.js';
import { CHANGE, ChangeMessage, encodeChange } from './cluster-wire.js';

/** The maximum length of a value in bytes (ICMAP_MAX_VALUE_LEN), plus one for the NUL that terminates a string. */
const MAX_VALUE_BYTES = 16 * 1024 + 1;
/**
 * A ring with quorum accepts writes only after its members have saved the new epoch. Until then, changes are queued.
 * These constants limit how long they wait and how many can wait.
 */
const EPOCH_TIMEOUT_MS = 2000;
const MAX_QUEUED = 1024;

/**
 * Sends this node's changes to the cluster map, and reports each result once all ring members have received the change.
 */
export class Proposals {
  private readonly queued: (readonly [ChangeMessage, ChangeDone])[] = [];
  private readonly timer: Timer;
  /** The sequence number of the ring in which queued changes last timed out. */
  private timedOutIn = 0;
  /** The changes that were sent but not yet delivered, by serial number. */
  private readonly sent = new Map<number, ChangeDone>();
  private lastNumber = 0;

  constructor(
    private readonly cluster: Cluster,
    private readonly stability: Stability,
    timers: Timers,
    private readonly hasProvider: boolean,
  ) {
    cluster.onQuorum(() => this.flush());
    this.timer = timers.timer(() => {
      this.timedOutIn = this.queued[0]?.[0].ring ?? 0;
      this.flush();
    });
  }

  /** False if other nodes may have changed the map without this one, which includes the time after a pause. */
  get isCurrent(): boolean {
    const { cluster } = this;
    return cluster.quorate && !cluster.synchronising && cluster.lease !== 0;
  }

  /**
   * Submits a change, and calls `done` with the result. TRY_AGAIN means that nothing has changed. TIMEOUT means that
   * the ring was partitioned, so the change may or may not persist. NOT_SUPPORTED means that the map needs a quorum
   * provider, without which each side of a partition would accept changes.
   */
  submit(change: Change, done: ChangeDone): void {
    const { cluster, queued, timer } = this;
    if (!this.hasProvider && (cluster.nodes?.length ?? 0) > 1) return done(CsError.NOT_SUPPORTED);
    const ring = cluster.view.ring.sequence;
    this.lastNumber = (this.lastNumber + 1) >>> 0;
    const message = encodeChange(change, ring, this.lastNumber);
    const { value, expected } = message;
    if (value.length > MAX_VALUE_BYTES) return done(CsError.INVALID_PARAM);
    if (expected.length > MAX_VALUE_BYTES) return done(CsError.FAILED_OPERATION);
    const awaitsEpoch = !cluster.quorate && cluster.quorateIn === ring && this.timedOutIn !== ring;
    if (!awaitsEpoch || queued.length === MAX_QUEUED) {
      this.flush();
      return this.send(message, done);
    }
    // Copy the values, because the memory of the request will be reused.
    queued.push([{ ...message, value: new Uint8Array(value), expected: new Uint8Array(expected) }, done]);
    if (!timer.running) timer.start(EPOCH_TIMEOUT_MS);
  }

  /**
   * Reports the result of a delivered change once the change is stable. Even a refusal must wait, because it may have
   * been caused by an earlier change that can still be lost.
   */
  delivered(number: number, error: CsError, value: DatabaseValue | undefined): void {
    const done = this.sent.get(number);
    if (done === undefined) return;
    this.sent.delete(number);
    this.stability.reached((stable) =>
      done(stable || error === CsError.TRY_AGAIN ? error : CsError.TIMEOUT, value),
    );
  }

  private flush(): void {
    this.timer.stop();
    for (const [message, done] of this.queued.splice(0)) this.send(message, done);
  }

  private send(message: ChangeMessage, done: ChangeDone): void {
    const { cluster } = this;
    if (cluster.quorate && !cluster.synchronising && cluster.multicast(CHANGE, ChangeMessage, message))
      this.sent.set(message.number, done);
    else done(CsError.TRY_AGAIN);
  }
}
