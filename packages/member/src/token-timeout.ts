import {
  struct,
  u32,
  value,
  type Clock,
  type Cluster,
  type Database,
  type Logger,
  type NodeId,
  type Observations,
  type Synchroniser,
  type Timer,
  type Timers,
  type ViewChange,
} from '@coterie/sdk';
import { HoldMeter } from './hold-meter.js';

/** Milliseconds without a token after which a ring of programs alone looks for lost members. */
export const SHORT_TOKEN_MS = 400;

/** Milliseconds. A trial of a longer timeout goes no further. */
const MAX_TRIAL_MS = 60_000;
/** It ends after this many of its timeouts, which is time for two holds of the token. */
const TRIAL_TIMEOUTS = 4;

/** Its sender is a program that has no timeout of its own. */
export const HELLO = 0;
export const Hello = struct({ token: u32 });

/**
 * Programs notice the loss of a member sooner than daemons do. But all members of a ring need the same timeout, or one
 * that is cut off would continue leading while the others have a new leader. So a program follows the members that have
 * a timeout of their own. Who is who becomes known in the synchronisation, and until then the timeout stays as it is.
 */
export class TokenTimeout implements Synchroniser {
  private readonly programs = new Set<NodeId>();
  private readonly configured: boolean;
  /** Members that have a timeout of their own, and have not told it. */
  private untold: readonly NodeId[] = [];
  private warned = false;
  private readonly meter: HoldMeter;
  /** The timeout of those members. Undefined if it is not known, or no longer than corosync's default. */
  private measured: number | undefined;
  private isMeasured = false;
  /** A timeout that may be long enough to see them hold the token. */
  private trial: number | undefined;
  private readonly trialEnd: Timer;

  constructor(
    private readonly cluster: Cluster,
    private readonly database: Database,
    private readonly log: Logger,
    observations: Observations,
    clock: Clock,
    timers: Timers,
  ) {
    this.trialEnd = timers.timer(() => {
      this.trial = undefined;
      this.adjust();
    });
    this.meter = new HoldMeter(observations, clock, (token) => {
      this.isMeasured = true;
      this.measured =
        token > 1.05 * (3000 + 650 * Math.max(0, (cluster.nodes?.length ?? 0) - 2)) ? token : undefined;
      // Not while the ring forwards the token.
      this.trialEnd.start(0);
    });
    this.configured = database.get('totem.token') !== undefined;
  }

  start(): void {
    if (!this.configured) this.use(SHORT_TOKEN_MS);
  }

  viewChanged({ joined, left }: ViewChange): void {
    // An idle ring whose first node holds the token for longer than this one waits forms again and again.
    if (joined.length + left.length > 0 || !this.followsUntold || this.isMeasured) return;
    const now = Number(this.database.get('runtime.config.totem.token')?.value);
    this.trial = Math.min(2 * now, MAX_TRIAL_MS);
    this.trialEnd.start(TRIAL_TIMEOUTS * this.trial);
    if (this.warned) return;
    this.warned = true;
    this.log.warn(
      `COTERIE_W_MEMBER_TOKEN: the ring has formed again with the same members, and node ${this.untold.join(', ')} does not advertise ` +
        'its token timeout, so this member measures it. Pass the totem.token of that node to join: settings: { totem: { token } }.',
    );
  }

  init(): void {
    this.programs.clear();
  }

  process(): 'done' | 'again' {
    return this.configured || this.cluster.multicast(HELLO, Hello, { token: SHORT_TOKEN_MS })
      ? 'done'
      : 'again';
  }

  activate(): void {
    this.adjust();
  }

  abort(): void {
    // The next round asks again.
  }

  hello(from: NodeId): void {
    this.programs.add(from);
  }

  private adjust(): void {
    if (this.configured) return;
    const others = this.cluster.view.members.filter((node) => !this.programs.has(node));
    const told = others
      .map((node) => this.database.get(`runtime.ring.token.${node}`)?.value)
      .filter((token) => typeof token === 'number');
    // Daemons have the same file, so one that tells speaks for all.
    this.untold = told.length > 0 ? [] : others;
    if (this.untold.length === 0) {
      this.measured = this.trial = undefined;
      this.isMeasured = false;
    }
    if (this.followsUntold && !this.isMeasured) this.meter.start();
    else this.meter.stop();
    if (others.length === 0) this.use(SHORT_TOKEN_MS);
    else this.use(told.length > 0 ? Math.max(...told) : (this.trial ?? this.measured));
  }

  /** Only the first node of a ring holds the token. */
  private get followsUntold(): boolean {
    return this.untold.includes(this.cluster.view.ring.representative);
  }

  /** @param token undefined: the default of corosync */
  private use(token: number | undefined): void {
    const { database } = this;
    if (database.get('totem.token')?.value === token) return;
    database.change(() => {
      if (token === undefined) {
        database.delete('totem.token');
        database.delete('totem.token_coefficient');
      } else {
        database.set('totem.token', value.u32(token));
        // By default, each further node adds 650 ms.
        database.set('totem.token_coefficient', value.u32(0));
      }
    });
  }
}
