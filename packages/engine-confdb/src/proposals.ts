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

/** The longest value (ICMAP_MAX_VALUE_LEN), with the NUL of a string. */
const MAX_VALUE_BYTES = 16 * 1024 + 1;
/** A quorate ring is writable when its members have saved the epoch. Changes wait for that, within these limits. */
const EPOCH_TIMEOUT_MS = 2000;
const MAX_QUEUED = 1024;

/** Sends this node's changes of the cluster map, and answers each when all members have it. */
export class Proposals {
  private readonly queued: (readonly [ChangeMessage, ChangeDone])[] = [];
  private readonly timer: Timer;
  /** The sequence of the ring on which waiting changes have timed out. */
  private timedOutIn = 0;
  /** The changes that were sent but not yet delivered, by serial number. */
  private readonly sent = new Map<number, ChangeDone>();
  private lastNumber = 0;

  constructor(
    private readonly cluster: Cluster,
    private readonly stability: Stability,
    timers: Timers,
  ) {
    cluster.onQuorum(() => this.flush());
    this.timer = timers.timer(() => {
      this.timedOutIn = this.queued[0]?.[0].ring ?? 0;
      this.flush();
    });
  }

  /**
   * Submits a change. TRY_AGAIN means that nothing has changed. TIMEOUT means that the ring was partitioned, and the
   * change may or may not persist.
   */
  submit(change: Change, done: ChangeDone): void {
    const { cluster, queued, timer } = this;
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
    // Copies, because the memory of the request will be used again.
    queued.push([{ ...message, value: new Uint8Array(value), expected: new Uint8Array(expected) }, done]);
    if (!timer.running) timer.start(EPOCH_TIMEOUT_MS);
  }

  /** A refusal waits too, because it may depend on an earlier change that can still be lost. */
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
