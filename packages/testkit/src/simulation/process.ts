import type { Clock, Timer, Timers } from '@coterie/sdk';
import type { EventQueue } from './event-queue.js';

/** Bytes that a socket keeps for a process that does not read: net.core.rmem_default of Linux. */
const SOCKET_BUFFER = 212_992;
/** The true time at the start of each simulation, in milliseconds since the Unix epoch. */
export const WALL_START = 1_700_000_000_000;

/** A simulated operating-system process that runs on virtual time. A test can pause, stall or kill it. */
export class SimulatedProcess implements Clock, Timers {
  alive = true;
  /** The number of callbacks that the process has run for packets, client requests and timers. */
  runs = 0;
  /**
   * An error of this process's wall clock, in milliseconds. It is added to the error of the machine's clock, and does
   * not survive a restart.
   */
  wallOffset = 0;
  /** The virtual time at which the most recent pause or stall ended or will end, in milliseconds. */
  pausedUntil = -Infinity;
  /** Callbacks that wait for the end of a pause; timers run first, then input, as in an event loop. */
  private readonly held: Record<'timers' | 'input', (() => void)[]> = { timers: [], input: [] };
  private heldBytes = 0;
  private stalling = 0;
  /** While a callback stalls: by how many milliseconds the process is ahead of the event queue. */
  private ahead = 0;

  /**
   * @param start the value of the monotonic clock when the simulation starts, in milliseconds
   * @param clockError returns the error of the machine's wall clock, in milliseconds
   */
  constructor(
    readonly schedule: EventQueue,
    private readonly start: number,
    private readonly clockError: () => number = () => 0,
  ) {}

  now(): number {
    return this.start + this.schedule.now + this.ahead;
  }

  wall(): number {
    return WALL_START + this.schedule.now + this.ahead + this.wallOffset + this.clockError();
  }

  get paused(): boolean {
    return this.pausedUntil > this.schedule.now;
  }

  /** The delay in milliseconds before a packet that is sent now leaves the process. */
  get lag(): number {
    return this.ahead;
  }

  /** Pauses the process for this many milliseconds, as SIGSTOP would. */
  pause(milliseconds: number): void {
    const until = this.schedule.now + milliseconds;
    if (until <= this.pausedUntil) return;
    this.pausedUntil = until;
    this.schedule.after(milliseconds, () => this.resume());
  }

  /**
   * Makes the next callback take this many milliseconds. The clock advances while the callback runs, and the packets
   * that it sends leave late.
   */
  stall(milliseconds: number): void {
    this.stalling = milliseconds;
  }

  kill(): void {
    this.alive = false;
    this.held.timers.length = this.held.input.length = 0;
  }

  /** Delivers input to the process by calling `run`. If the process is paused, the call is made when the pause ends. */
  input(run: () => void): void {
    this.enter('input', run);
  }

  /** Like {@link input}, but for a packet that is `bytes` long. The packet is lost if the socket's buffer is full. */
  packet(bytes: number, run: () => void): void {
    if (this.paused) {
      if (this.heldBytes + bytes > SOCKET_BUFFER) return;
      this.heldBytes += bytes;
    }
    this.enter('input', run);
  }

  timer(expire: () => void): Timer {
    return new SimulatedTimer(this, expire);
  }

  /** @internal */
  expired(run: () => void): void {
    this.enter('timers', run);
  }

  private enter(phase: 'timers' | 'input', run: () => void): void {
    if (!this.alive) return;
    if (this.paused) {
      this.held[phase].push(run);
      return;
    }
    if (this.stalling > 0) {
      this.ahead = this.stalling;
      this.stalling = 0;
      this.pause(this.ahead);
    }
    this.runs++;
    run();
    this.ahead = 0;
  }

  private resume(): void {
    if (!this.alive || this.paused) return;
    this.heldBytes = 0;
    const timers = this.held.timers.splice(0);
    const input = this.held.input.splice(0);
    for (const run of timers) this.enter('timers', run);
    for (const run of input) this.enter('input', run);
  }
}

/** A restart only moves the deadline, because most timers are restarted long before they run out. */
class SimulatedTimer implements Timer {
  running = false;
  private deadline = 0;
  /** Time of this timer's event in the queue; Infinity if there is none. */
  private wake = Infinity;

  constructor(
    private readonly process: SimulatedProcess,
    private readonly expire: () => void,
  ) {}

  start(milliseconds: number): void {
    this.deadline = this.process.schedule.now + this.process.lag + milliseconds;
    this.running = true;
    if (this.wake > this.deadline) this.arm();
  }

  stop(): void {
    this.running = false;
  }

  private arm(): void {
    this.wake = this.deadline;
    // With `after` the sum could be rounded down, and the timer would never run out.
    this.process.schedule.at(this.deadline, this.fire);
  }

  private readonly fire = (): void => {
    const { now } = this.process.schedule;
    // An event for an earlier deadline has replaced this one.
    if (now < this.wake) return;
    this.wake = Infinity;
    if (!this.running || !this.process.alive) return;
    if (now < this.deadline) this.arm();
    else this.process.expired(this.expireIfDue);
  };

  private readonly expireIfDue = (): void => {
    if (!this.running || this.process.schedule.now < this.deadline) return;
    this.running = false;
    this.expire();
  };
}
