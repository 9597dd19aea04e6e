import type { Timer } from '@coterie/contract';
import { describe, unusable, type HandlerEnvironment } from '../../handlers/invocation.js';
import { auditOf, type Ports } from '../ports.js';
import { EntryKind, textEntry } from '../../storage/entry.js';
import type { Version } from '../../definition/version.js';
import { hasCalls, type Step } from '../../wire/index.js';
import { Journal, stepsOf } from './journal.js';
import { Machine, type Outcome } from './machine.js';
import { flatten } from './snapshot.js';

/** The delay from a command to the check that the state can be stored. A large state is checked less often. */
const CHECK_DELAY_MS = 1000;
const CHECK_DELAY_PER_SLICE_MS = 200;
const REPLAY_SLICE_CHARS = 32 * 1024;

/** This node's copy of a `state`: it goes to other members as a snapshot, and to the disk through a journal. */
export class StateReplica {
  machine: Machine;
  private readonly journal: Journal;
  private readonly environment: HandlerEnvironment;
  private replaying = false;
  /** Whether a command of the current step has been refused a side effect. */
  private hasRefusedEffect = false;
  /** Why the state cannot be serialised. */
  private defect: string | undefined;
  private readonly checkTimer: Timer;
  private check: Generator<undefined, unknown> | undefined;
  private checkSlices = 0;
  private unchecked = false;

  constructor(
    private readonly versions: readonly Version[],
    private readonly durable: boolean,
    private readonly ports: Ports,
    environment: HandlerEnvironment,
    private readonly allRefuseEffects: () => boolean,
  ) {
    this.environment = {
      ...environment,
      threw: (...error) => this.replaying || environment.threw(...error),
    };
    this.machine = new Machine(versions, this.environment, () => this.admitsEffect());
    this.journal = new Journal(() => this.snapshot(), durable);
    this.checkTimer = ports.Timers.timer(() => this.checkSlice());
  }

  /** Called when this node is leaving. The other members may continue to run commands. */
  close(): void {
    this.journal.closing = true;
  }

  /** Whether a restart would have to replay steps. */
  get hasSteps(): boolean {
    return this.durable && this.journal.hasSteps;
  }

  apply(step: Step): Outcome {
    const { machine, journal } = this;
    const before = machine.version;
    this.hasRefusedEffect = false;
    const outcome = machine.apply(step);
    const migrated = before !== undefined && machine.version !== before;
    if (migrated) this.ports.Logger.info(`has migrated its state to version ${machine.version!.number}`);
    journal.add(step, machine.digest);
    // The stored journal never contains a shift or a refused side effect.
    const endsJournal =
      migrated || this.hasRefusedEffect || step.kind === 'snapshot' || step.kind === 'shift';
    if (journal.hasSteps && endsJournal) journal.truncate();
    this.unchecked ||= machine.digest !== 0;
    this.scheduleCheck();
    return outcome;
  }

  /** A state that cannot be transferred stops the node that lacks it, and not those that have it. */
  entries(): Buffer[] {
    if (!this.machine.started) return [];
    return this.journal.transferable() ?? [textEntry(EntryKind.unusable, this.defect!)];
  }

  keyed(): (readonly [string, Buffer])[] {
    return this.machine.started ? this.journal.keyed() : [];
  }

  clear(): void {
    this.machine = new Machine(this.versions, this.environment, () => this.admitsEffect());
    this.journal.clear();
    this.check = undefined;
  }

  /** @throws CoterieError COTERIE_E_STATE_UNUSABLE */
  *load(entry: Buffer): Generator<undefined, void> {
    if (entry[0] === EntryKind.snapshot) yield* this.machine.restore(entry.toString('utf8', 1));
    else yield* this.replay(entry);
    this.journal.inherit(entry);
  }

  /**
   * Every member runs every command, and a command that threw on only some of them would make their states diverge. So
   * a side effect takes its course next to a member that omits `refusesEffects`, and in a journal, which an earlier
   * release may have written.
   */
  private admitsEffect(): boolean {
    if (this.replaying || !this.allRefuseEffects()) return true;
    this.hasRefusedEffect = true;
    return false;
  }

  private *replay(entry: Buffer): Generator<undefined, void> {
    const { machine } = this;
    let chars = 0;
    for (const [step, results] of stepsOf(entry)) {
      this.replaying = true;
      machine.apply(step);
      this.replaying = false;
      if (!machine.hasResults(results))
        throw unusable(
          'its journal has commands whose outcome differs with this code: start the code that has written it',
        );
      chars += 100 + (hasCalls(step) ? step.lines.length : 0);
      if (chars < REPLAY_SLICE_CHARS) continue;
      chars = 0;
      yield;
    }
  }

  private snapshot(): Buffer | undefined {
    try {
      return textEntry(EntryKind.snapshot, this.machine.snapshot());
    } catch (error) {
      this.report(error);
      return undefined;
    }
  }

  private scheduleCheck(): void {
    if (this.unchecked && !this.checkTimer.running)
      this.checkTimer.start(CHECK_DELAY_MS + this.checkSlices * CHECK_DELAY_PER_SLICE_MS);
  }

  /** Commands run between the slices, so the serialised text is discarded. What they change is checked next time. */
  private checkSlice(): void {
    if (this.check === undefined)
      [this.check, this.checkSlices, this.unchecked] = [flatten(this.machine.state), 0, false];
    try {
      if (this.check.next().done !== true) {
        this.checkSlices++;
        return this.checkTimer.start(1);
      }
      if (this.defect !== undefined) this.ports.Logger.info('its state can be serialised again');
      this.defect = undefined;
    } catch (error) {
      this.report(error);
    }
    this.check = undefined;
    this.scheduleCheck();
  }

  private report(error: unknown): void {
    const defect = `its state cannot be serialised: ${describe(error).message}`;
    if (defect === this.defect) return;
    this.defect = defect;
    auditOf(this.ports)?.threw('serialising the state', error);
    this.ports.Logger.error(`${defect}. Remove that with a command before you restart a node`, {
      code: 'COTERIE_E_STATE_UNUSABLE',
    });
  }
}
