import type { AuditedAgreement } from '../ports/audit.js';
import type { Cluster } from '../ports/cluster.js';
import type { Clock, Counters, Logger } from '../ports/runtime.js';
import type { StateSynchroniser } from '../replication/durably.js';
import { replicateEntries } from '../replication/replicate-entries.js';
import { Entry, EntryKind, Journal, stepsOf, textEntry } from './journal.js';
import { Machine, describe, unusable, type Outcome, type Surroundings } from './machine.js';
import type { Version } from './version.js';
import { StepKind, type Step } from './wire.js';

/** Milliseconds between two lines of the log about errors of handlers. */
const QUIET = 1000;

interface Ports {
  readonly Cluster: Cluster;
  readonly Clock: Clock;
  readonly Logger: Logger;
  readonly Counters: Counters;
}

/** This node's copy of the state machine: it goes to other members as a snapshot, and to the disk through a journal. */
export class Replica {
  readonly sync: StateSynchroniser;
  machine: Machine;
  /** False: it is getting the state of another member. */
  complete = true;
  private readonly journal: Journal | undefined;
  private readonly surroundings: Surroundings;
  private replaying = false;
  private quietUntil = -Infinity;

  /** @param replaced gets the time of another member's state, and nothing for the state of this node's disk */
  constructor(
    private readonly versions: readonly Version[],
    private readonly ports: Ports,
    injected: Surroundings['injected'],
    replaced: (now: number | undefined) => void,
  ) {
    const errors = ports.Counters.counter('errors');
    this.surroundings = {
      injected,
      threw: (where, error, answered) => {
        if (this.replaying) return;
        errors.value++;
        this.report(where, error, answered);
      },
    };
    this.machine = new Machine(versions, this.surroundings);
    const { durable = false } = versions.at(-1)!.spec;
    const snapshot = (): Buffer | undefined => {
      const entry = this.snapshot();
      return entry[0] === EntryKind.snapshot ? entry : undefined;
    };
    if (durable) this.journal = new Journal(snapshot);
    this.sync = replicateEntries(
      Entry,
      {
        entries: () => (this.machine.version === undefined ? [] : [this.snapshot()]),
        keyed: () => (this.machine.version === undefined ? [] : this.journal!.keyed()),
        clear: () => {
          this.complete = false;
          this.machine = new Machine(versions, this.surroundings);
          this.journal?.clear();
        },
        add: (entry) => {
          this.add(entry);
          // The disk is read before the first ring.
          replaced(ports.Cluster.view.ring.sequence === 0 ? undefined : this.machine.now);
        },
      },
      { durable, compare: () => this.machine.state },
    );
  }

  get hasSteps(): boolean {
    return this.journal?.hasSteps === true;
  }

  apply(step: Step): Outcome {
    const { machine, journal } = this;
    const before = machine.version;
    const outcome = machine.apply(step);
    const migrated = before !== undefined && machine.version !== before;
    if (migrated) this.ports.Logger.info(`has migrated its state to version ${machine.version!.number}`);
    journal?.add(step, machine.failures);
    if (this.hasSteps && (migrated || step.kind === StepKind.snapshot)) journal!.compact();
    return outcome;
  }

  /** A state that cannot be serialised stops the node that lacks it, and not those that have it. */
  private snapshot(): Buffer {
    try {
      return textEntry(EntryKind.snapshot, this.machine.snapshot());
    } catch (error) {
      const message = `its state cannot be serialised: ${describe(error).message}`;
      this.ports.Logger.error(message, { code: 'COTERIE_E_STATE_UNUSABLE' });
      return textEntry(EntryKind.unusable, message);
    }
  }

  private add(entry: Buffer): void {
    if (entry[0] === EntryKind.unusable) throw unusable(entry.toString('utf8', 1));
    if (entry[0] === EntryKind.snapshot) {
      this.machine = new Machine(this.versions, this.surroundings, entry.toString('utf8', 1));
      return;
    }
    this.replaying = true;
    for (const [step, failures] of stepsOf(entry)) {
      this.machine.apply(step);
      if (this.machine.failures !== failures)
        throw unusable(
          'its journal has commands whose outcome differs with this code: start the code that has written it',
        );
    }
    this.replaying = false;
  }

  /** An error that its caller gets is the engine's way to refuse, unless its type says that it is a bug. */
  private report(where: string, error: unknown, answered: boolean): void {
    const isBug =
      error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError;
    const now = this.ports.Clock.now();
    if ((answered && !isBug) || now < this.quietUntil) return;
    this.quietUntil = now + QUIET;
    const text = (error instanceof Error ? error.stack : undefined) ?? describe(error).message;
    (this.ports.Cluster.agreement as AuditedAgreement | undefined)?.audit?.threw(where, error);
    this.ports.Logger.error(`${where} threw: ${text}`, { code: 'COTERIE_E_CALL_FAILED' });
  }
}
