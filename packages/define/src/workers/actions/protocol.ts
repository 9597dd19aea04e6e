import type { EngineDescription } from '../../definition/spec.js';
import { explain } from '../../handlers/explain.js';
import type { AttemptFailure } from './attempt.js';
import type { AttemptOrder } from './context.js';
import { frameOf } from './frames.js';
import { cannotPass, type Packed } from '../services/packed.js';
import type { ObjectMessage, Operation } from '../services/remote-objects.js';

/* Between a node and a process that runs its actions. */

/** Carries the messages below, in both directions. */
export const MESSAGES_FD = 3;
/** Carries each `Operation` of the child on an injected object, and its `Outcome`, for which the child blocks. */
export const OPERATIONS_FD = 4;

export interface AttemptOperation extends Operation {
  readonly attempt: number | undefined;
}

/** @throws CoterieError COTERIE_E_SERVICE_VALUE if the arguments are too large */
export function frameOfOperation(operation: Operation | AttemptOperation): Buffer {
  try {
    return frameOf(operation);
  } catch (error) {
    throw cannotPass(`an argument (${explain(error)})`);
  }
}

/** A message about one connection of an action's client. Its requests and events stay encoded. */
export type LinkRequest = { readonly link: number } & (
  | { readonly kind: 'connect'; readonly service: number }
  | { readonly kind: 'send' | 'ask'; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: 'listen'; readonly id: number }
  | { readonly kind: 'close' }
);

export type LinkEvent = { readonly link: number } & (
  | { readonly kind: 'opened' }
  | {
      readonly kind: 'closed';
      readonly code: string;
      readonly csError: number | undefined;
      readonly reason: string;
    }
  | { readonly kind: 'answered'; readonly error: number }
  | { readonly kind: 'event'; readonly id: number; readonly bytes: Uint8Array }
);

export interface StartMessage {
  readonly kind: 'start';
  readonly attempt: number;
  readonly order: AttemptOrder;
  readonly owner: Packed;
  /** The objects that stay in the node, by their keys. An extension point has several. */
  readonly injected: ReadonlyMap<string, Packed | Packed[]>;
}

export type ToChild =
  | {
      readonly kind: 'begin';
      readonly engine: EngineDescription;
      /** The engine as a `Dependent`. */
      readonly dependent: Packed;
    }
  | StartMessage
  | { readonly kind: 'abort'; readonly attempt: number; readonly reason: string; readonly isTimeout: boolean }
  | { readonly kind: 'ping' }
  /** The child stops its services, and exits. */
  | { readonly kind: 'stop' }
  | LinkEvent
  | ObjectMessage;

export type FromChild =
  | { readonly kind: 'pong' }
  /** The child cannot load the engine's code, and waits for the node to end it. */
  | { readonly kind: 'unusable'; readonly reason: string }
  /** The attempt has returned to the event loop for the first time. */
  | { readonly kind: 'started'; readonly attempt: number }
  | { readonly kind: 'timedOut'; readonly attempt: number; readonly isDoubtful: boolean }
  | {
      readonly kind: 'ended';
      readonly attempt: number;
      readonly failure?: AttemptFailure | undefined;
      readonly hasSignal: boolean;
    }
  | { readonly kind: 'strayError'; readonly error: string; readonly action: string | undefined }
  /** Any uncaught error of a process that has services, one of which may have raised it. */
  | { readonly kind: 'uncaught'; readonly name: string; readonly message: string; readonly stack: string }
  | LinkRequest
  | ObjectMessage;
