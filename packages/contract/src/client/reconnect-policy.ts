import { isBusy, isLost } from './retry.js';

/** After a loss, a broken handshake is repeated for so long: the daemon may be about to end. */
const SHUTDOWN_GRACE_MS = 1000;

/** `busy`: the daemon has no ring yet. `lost`: the connection has broken. `absent`: no daemon listens. */
type Failure = 'busy' | 'lost' | 'absent';

/**
 * Decides for every client whether it tries to connect again. It does no input or output, so it also runs in the
 * simulator.
 */
export class ReconnectPolicy {
  /** Undefined if the client has not lost a connection yet. */
  private lostAt: number | undefined;

  /**
   * @param initially the failures after which the first connection is tried again
   * @param afterLossMs for how long after a loss each failure is tolerated
   */
  private constructor(
    private readonly initially: readonly Failure[],
    private readonly afterLossMs: Readonly<Record<Failure, number>>,
  ) {}

  /**
   * The policy for requests without a deadline, which must fail when the daemon stays away.
   * @param inProcess whether the node is a member. The process that runs it may be dying, and another one may take
   * over.
   */
  static bounded(graceMs: number, inProcess: boolean): ReconnectPolicy {
    return new ReconnectPolicy(inProcess ? ['busy', 'lost', 'absent'] : [], {
      // `connect` has waited for the ring already.
      busy: 0,
      lost: Math.max(graceMs, SHUTDOWN_GRACE_MS),
      absent: graceMs,
    });
  }

  /**
   * The policy for calls that have their own deadlines. Even these do not wait for a daemon that the client has never
   * seen.
   */
  static unbounded(): ReconnectPolicy {
    return new ReconnectPolicy(['busy', 'lost'], { busy: Infinity, lost: Infinity, absent: Infinity });
  }

  /** An open connection has ended. @param now monotonic milliseconds */
  lost(now: number): void {
    this.lostAt = now;
  }

  retries(error: unknown, now: number): boolean {
    const failure = failureOf(error);
    if (failure === undefined) return false;
    return this.lostAt === undefined
      ? this.initially.includes(failure)
      : now < this.lostAt + this.afterLossMs[failure];
  }
}

/** Returns undefined if another attempt would fail in the same way. */
function failureOf(error: unknown): Failure | undefined {
  if (isBusy(error)) return 'busy';
  if (!isLost(error)) return undefined;
  return error.code === 'COTERIE_E_CLIENT_ABSENT' ? 'absent' : 'lost';
}
