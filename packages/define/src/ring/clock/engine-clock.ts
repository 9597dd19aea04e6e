import type { NodeId, Timer } from '@coterie/contract';
import { AgreedClock } from '@coterie/contract/host';
import type { Ports } from '../ports.js';
import { LATEST_TIME, type ClockSummary } from '../../wire/index.js';
import { MAX_SKEW_MS, nearestIn } from './majority.js';
import { SkewGauges } from './skew-gauges.js';
import { WallClocks } from './wall-clocks.js';

const CHECK_INTERVAL_MS = 1000;
/** Regular polls detect drift. A node that detects a step of its own clock polls at once. */
const POLL_INTERVAL_MS = 60_000;
/** A difference up to this may be the delay of the readings. */
const DEAD_BAND_MS = 100;
/**
 * The clock slews to correct differences up to these limits. Beyond them it shifts ahead, but leaves a shift
 * back to an operator.
 */
const MAX_SLEW_AHEAD_MS = 2000;
const MAX_SLEW_BACK_MS = 60_000;

/** What the clock needs of its engine. */
export interface ClockOwner {
  /** The replicated state machine. */
  machine(): { readonly started: boolean; readonly now: number; readonly isTimeProvisional: boolean };
  /** Asks the members to shift the time by `byMs`, if this node may send changes. */
  proposeShift(byMs: number): void;
  /** Tells the members that the time is no longer provisional, if this node may send changes. */
  confirm(): void;
  /** Called when the clock may have become ready, or have changed its rate. */
  adjusted(): void;
}

/**
 * This node's estimate of an engine's time, which it puts on its steps. Replicas take the time from the steps alone, so
 * nothing here can make them diverge. docs/internals/transactions.md has the rules.
 */
export class EngineClock {
  readonly walls: WallClocks;
  private readonly clock: AgreedClock;
  private readonly gauges: SkewGauges;
  /** The running clocks of those members. Undefined once this node has the ring's state. */
  private offers: { readonly stateTime: number; readonly offset: number }[] | undefined;
  private readonly checkTimer: Timer;
  private ringBegan = 0;
  private polledAt = 0;

  constructor(
    private readonly ports: Ports,
    private readonly owner: ClockOwner,
  ) {
    this.walls = new WallClocks(ports, () => this.polled());
    this.clock = new AgreedClock(ports.Clock, () => this.startTime());
    this.gauges = new SkewGauges(ports);
    this.checkTimer = ports.Timers.timer(() => this.check());
  }

  now(): number {
    return Math.max(this.owner.machine().now, Math.floor(this.clock.read()));
  }

  /** False while the clock is stopped, and this node does not know yet at which time to start it. */
  get isReady(): boolean {
    const { clock, walls } = this;
    if (clock.running) return true;
    if (walls.hasStepped) this.refresh();
    return this.offers === undefined && !walls.isPolling;
  }

  /**
   * Whether the next step starts the clock at a time that no majority confirms, and the state has yet to
   * record that.
   */
  get startsProvisionally(): boolean {
    return !this.clock.running && !this.owner.machine().isTimeProvisional && !this.isConfirmed;
  }

  /** Called when a synchronisation begins. */
  reset(): void {
    this.walls.reset();
    this.offers = [];
    this.ringBegan = this.ports.Clock.now();
    this.checkTimer.stop();
  }

  /** What this node announces to the members in a synchronisation. */
  summary(): ClockSummary {
    const { started, now: stateTime } = this.owner.machine();
    const running = started && this.clock.running ? { stateTime, time: this.now() } : undefined;
    return { wall: this.walls.read(), running };
  }

  heard(node: NodeId, { wall, running }: ClockSummary): void {
    this.walls.note(node, wall);
    if (running !== undefined)
      this.offers?.push({ stateTime: running.stateTime, offset: running.time - this.ports.Clock.now() });
  }

  /** Called when this node's state is being replaced: the time of the new state may have been shifted. */
  stop(): void {
    this.clock.stop();
  }

  /** Called when this node has the state with which the ring began. Later calls on the same ring do nothing. */
  resume(): void {
    const { offers, clock } = this;
    if (offers === undefined) return;
    this.offers = undefined;
    const { started, now } = this.owner.machine();
    // The clock of a member with another state may have missed a shift.
    for (const { stateTime, offset } of offers)
      if (started && stateTime === now) clock.advanceTo(this.ports.Clock.now() + offset);
    this.polledAt = this.ports.Clock.now();
    this.checkTimer.start(0);
  }

  /** Called with the time of each delivered step. */
  advanceTo(time: number): void {
    const { clock } = this;
    // The step may have waited for this node's state, but not for longer than the ring has lasted.
    if (!clock.running && this.owner.machine().started)
      clock.advanceTo(Math.min(this.now(), time + this.ports.Clock.now() - this.ringBegan));
    clock.advanceTo(time);
  }

  /** Called when the members have shifted the time. */
  shift(byMs: number): void {
    const time = this.clock.read() + byMs;
    this.clock.stop();
    this.clock.advanceTo(Math.min(LATEST_TIME, time));
    this.show();
  }

  /**
   * A stopped clock counts the downtime only as far as a majority confirms it. A provisional time may have been far
   * behind, which would look like downtime: so a shift has to catch up. A new engine needs some time to begin with.
   */
  private startTime(): number {
    const { started, now, isTimeProvisional } = this.owner.machine();
    if (isTimeProvisional) return now;
    const { earliest } = this.walls.range;
    if (started || earliest > -Infinity) {
      const time = Math.max(now, earliest);
      return time + this.ownLeadOver(time);
    }
    const times = [...this.walls.times.values()];
    return times.length > 0 ? Math.min(...times) : this.ports.Clock.wall();
  }

  /**
   * Returns how far this node's wall clock is ahead of a time, if the delay of the readings can explain that, or else 0.
   * Readings always look behind. By them alone, a call would get a time before the moment at which it was sent.
   */
  private ownLeadOver(time: number): number {
    const wall = this.ports.Clock.wall();
    const isClose = wall <= this.walls.range.latest + DEAD_BAND_MS && wall <= time + 2 * DEAD_BAND_MS;
    return isClose ? Math.max(0, wall - time) : 0;
  }

  /** How far the clock is behind the majority. Negative if it is ahead. */
  private get lagMs(): number {
    const time = this.clock.read();
    return nearestIn(this.walls.range, time) - time;
  }

  private get isConfirmed(): boolean {
    const { earliest, latest } = this.walls.range;
    const time = this.clock.read();
    return time - earliest <= MAX_SKEW_MS && latest - time <= MAX_SKEW_MS;
  }

  /** Whether the members should shift or confirm the time. Either needs a fresh poll first. */
  private get needsStep(): boolean {
    return this.lagMs > MAX_SLEW_AHEAD_MS || (this.owner.machine().isTimeProvisional && this.isConfirmed);
  }

  private check(): void {
    this.checkTimer.start(CHECK_INTERVAL_MS);
    const isOld = this.ports.Clock.now() >= this.polledAt + POLL_INTERVAL_MS;
    if (this.walls.hasStepped || (this.clock.running && (isOld || this.needsStep))) this.refresh();
    const leadMs = this.clock.running ? this.ownLeadOver(this.clock.read()) : 0;
    if (leadMs > 0) this.clock.slew(leadMs);
    this.show();
  }

  private refresh(): void {
    if (this.offers === undefined) this.walls.beginPoll();
  }

  private polled(): void {
    if (this.offers !== undefined) return;
    this.polledAt = this.ports.Clock.now();
    if (this.clock.running) {
      const { lagMs } = this;
      const slews =
        Math.abs(lagMs) > DEAD_BAND_MS && lagMs <= MAX_SLEW_AHEAD_MS && -lagMs <= MAX_SLEW_BACK_MS;
      this.clock.slew(slews ? lagMs : 0);
      if (lagMs > MAX_SLEW_AHEAD_MS) this.owner.proposeShift(Math.floor(lagMs));
      else if (this.needsStep) this.owner.confirm();
    }
    this.owner.adjusted();
  }

  private show(): void {
    const { times, range } = this.walls;
    const time = this.clock.read();
    const majorityTime = nearestIn(range, time);
    const lagMs = majorityTime - time;
    // Slewing and shifting correct all other differences.
    const lasts = -lagMs > MAX_SLEW_BACK_MS;
    // A minority cannot tell a wrong clock from the downtime of the engine.
    this.gauges.show(range.latest < Infinity ? times : new Map(), majorityTime, lasts ? -lagMs : 0);
  }
}
