import type { Client } from '../../ports/clients.js';
import type { Emitted } from '../handlers/invocation.js';
import type { CallBatch, Step, StepBody } from '../wire/index.js';

/** What a form needs of its engine. */
export interface StepSender {
  /** False: this node may send no changes now. */
  writable(): boolean;
  /** False: another part of the cluster may have a later state. */
  isCurrent(): boolean;
  /** The agreed time. */
  now(): number;
  send(body: StepBody, client?: Client): void;
  /** Schedules {@link Form.atToken} for the next visit of the token. */
  requestToken(): void;
}

/** A step has taken effect on this node. */
export interface Applied {
  readonly events: readonly Emitted[];
  /** True: a program may rely on what it has changed, so it is no housekeeping. */
  readonly significant?: boolean;
  /** The writes of a record. Absent: a significant step may have changed anything. */
  readonly writes?: readonly string[];
  /** For `attach`: the members have forgotten the caller. */
  readonly unknownCaller?: boolean;
  /** Answers the calls of this node's clients, once it is known whether the step is safe. */
  readonly reply?: ((safe: boolean) => void) | undefined;
}

/** What differs between a definition with tables, which replicates effects, and one with `state`, which replicates calls. */
export interface Form {
  /** For the steps that this node sends. */
  readonly stepVersion: number;
  /** When there is something to do without any call, and how this node gets it done. */
  readonly due: number;
  wake(): void;
  /** This node's copy, for tests. */
  readonly contents: object;
  submit(batch: CallBatch, client: Client): void;
  /** Undefined: it was refused, and has changed nothing. */
  apply(step: Step): Applied | undefined;
  atToken(): void;
  /** The ring has changed. */
  reset(): void;
}
