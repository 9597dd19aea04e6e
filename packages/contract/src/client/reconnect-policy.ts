import { isBusy, isLost } from './retry.js';

/** After a loss, a broken handshake is repeated for so long: the daemon may be about to end. */
const SHUTDOWN_GRACE_MS = 1000;

/** `busy`: the daemon has no ring yet. `lost`: the connection has broken. `absent`: no daemon listens. */
type Failure = 'busy' | 'lost' | 'absent';

/**
 * Decides whether a client should try to connect again. All clients use this class. It performs no I/O, so it also runs
 * in the simulator.
 */
export class ReconnectPolicy {
  /** Undefined if the client has not lost a connection yet. */
  private lostAt: number | undefined;

  /**
   * @param initially the kinds of failure after which the first connection attempt is retried
   * @param afterLossMs for each kind of failure, how long to keep retrying after a connection has been lost
   */
  private constructor(
    private readonly initially: readonly Failure[],
    private readonly afterLossMs: Readonly<Record<Failure, number>>,
  ) {}

  /**
   * Returns the policy for requests that have no deadline. Such requests must fail if the daemon does not come back.
   * @param inProcess true if the node is a member. The process that runs the member may be exiting, and another process
   * may take over.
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
   * Returns the policy for calls that have their own deadlines. Even with this policy, a client does not wait for an
   * absent daemon to which it has never been connected.
   */
  static unbounded(): ReconnectPolicy {
    return new ReconnectPolicy(['busy', 'lost'], { busy: Infinity, lost: Infinity, absent: Infinity });
  }

  /**
   * Records that an open connection has ended.
   * @param now the time of a monotonic clock, in milliseconds
   */
  lost(now: number): void {
    this.lostAt = now;
  }

  /** Returns whether the client should try to connect again after this error. */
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
