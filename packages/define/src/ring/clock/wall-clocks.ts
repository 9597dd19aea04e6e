import { type NodeId, sameRing, type SyncDelivery, type Timer } from '@coterie/contract';
import { syncDelivery } from '@coterie/contract/host';
import { speakersOf, votersOf, type Ports } from '../ports.js';
import { LATEST_TIME, MessageId, WallReading } from '../../wire/index.js';
import { majorityRange, type TimeRange } from './majority.js';

/** The wall clock has stepped if it has moved by more than this against the monotonic clock. */
const STEP_MS = 250;
/** A member whose engine has failed never answers. */
const POLL_TIMEOUT_MS = 2000;

/**
 * The wall clocks of the ring's members. They are read in each synchronisation, and in polls, which any member can
 * begin and all answer. Readings of different polls are never mixed: two clocks that were wrong one after the other
 * would look like a majority. A delay makes a clock look behind, and never ahead.
 */
export class WallClocks {
  readonly delivery: SyncDelivery = syncDelivery(MessageId.wall, WallReading, (reading, from) =>
    this.receive(reading, from),
  );
  /** Each member's wall clock minus this node's monotonic clock. */
  private offsets = new Map<NodeId, number>();
  /** The offset of this node's clock at its last reading. */
  private ownOffset = 0;
  /** The number of the latest poll on this ring. */
  private poll = 0;
  /** The offsets collected in that poll. Undefined once it has ended. */
  private answers: Map<NodeId, number> | undefined;
  private readonly timeout: Timer;

  /** @param polled called when a poll has ended */
  constructor(
    private readonly ports: Ports,
    private readonly polled: () => void,
  ) {
    this.timeout = ports.Timers.timer(() => this.endPoll());
  }

  /** What each member's clock shows now. */
  get times(): Map<NodeId, number> {
    const now = this.ports.Clock.now();
    const times = new Map<NodeId, number>();
    for (const [node, offset] of this.offsets) times.set(node, now + offset);
    return times;
  }

  /** The voters that are not in the ring. */
  get absent(): NodeId[] {
    const { Cluster: cluster } = this.ports;
    return votersOf(cluster).filter((node) => !cluster.view.members.includes(node));
  }

  /** The majority's time. Members that do not run the engine have no vote. */
  get range(): TimeRange {
    const clocks = Math.max(this.offsets.size, speakersOf(this.ports.Cluster).length) + this.absent.length;
    return majorityRange([...this.times.values()], clocks);
  }

  get isPolling(): boolean {
    return this.answers !== undefined;
  }

  /** Whether this node's clock has stepped since the members got its last reading. */
  get hasStepped(): boolean {
    const { Clock: clock } = this.ports;
    return Math.abs(clock.wall() - clock.now() - this.ownOffset) > STEP_MS;
  }

  /** Called when a synchronisation begins. */
  reset(): void {
    this.offsets.clear();
    this.poll = 0;
    this.answers = undefined;
    this.timeout.stop();
  }

  /** Reads this node's clock for the members. */
  read(): number {
    const { Clock: clock } = this.ports;
    const wall = clock.wall();
    this.ownOffset = wall - clock.now();
    return Math.min(LATEST_TIME, Math.max(0, Math.floor(wall)));
  }

  /** Takes a reading from outside a poll. */
  note(node: NodeId, wall: number): void {
    this.offsets.set(node, wall - this.ports.Clock.now());
  }

  beginPoll(): void {
    if (!this.isPolling) this.answer(this.poll + 1);
  }

  private answer(poll: number): void {
    const { Cluster: cluster, Outbox: outbox } = this.ports;
    this.poll = poll;
    this.answers = new Map();
    this.timeout.start(POLL_TIMEOUT_MS);
    outbox.send(MessageId.wall, WallReading, { ...cluster.view.ring, poll, wall: this.read() });
  }

  private receive(reading: WallReading, from: NodeId): void {
    const { Cluster: cluster, Clock: clock } = this.ports;
    if (!sameRing(reading, cluster.view.ring) || reading.wall > LATEST_TIME) return;
    if (reading.poll > this.poll) this.answer(reading.poll);
    const { answers } = this;
    if (answers === undefined || reading.poll !== this.poll) return;
    answers.set(from, reading.wall - clock.now());
    if (speakersOf(cluster).every((node) => answers.has(node))) this.endPoll();
  }

  private endPoll(): void {
    this.offsets = this.answers!;
    this.answers = undefined;
    this.timeout.stop();
    this.polled();
  }
}
