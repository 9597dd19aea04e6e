import type { Client } from '@coterie/contract';
import type { Emitted } from '../handlers/invocation.js';
import type { CallBatch, Step } from '../wire/index.js';

/** The result of a step that has taken effect on this node. */
export interface Applied {
  readonly events: readonly Emitted[];
  /** Whether a program may rely on what the step has changed, so that it is not housekeeping. */
  readonly significant?: boolean;
  /** The writes of a record. If absent, a significant step may have changed anything. */
  readonly writes?: readonly string[];
  /** Whether an `attach` was refused because the members have forgotten the caller. */
  readonly unknownCaller?: boolean;
  /** Answers the calls of this node's clients, once it is known whether the step is safe. */
  readonly reply?: ((safe: boolean) => void) | undefined;
}

/**
 * What differs between a definition with tables, which replicates effects, and one with `state`, which replicates
 * calls.
 */
export interface Form {
  /** The `version` of the steps that this node sends. */
  readonly stepVersion: number;
  /** When background work, such as a timer, is next due. {@link wake} starts that work. */
  readonly due: number;
  wake(): void;
  /** This node's copy, for tests. */
  readonly contents: object;
  submit(batch: CallBatch, client: Client): void;
  /** Returns undefined if the step was refused, and has changed nothing. */
  apply(step: Step): Applied | undefined;
  atToken(): void;
}
