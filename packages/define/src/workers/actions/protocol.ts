import type { EngineDescription } from '../../definition/spec.js';
import type { AttemptFailure } from './attempt.js';
import type { AttemptOrder } from './context.js';
import type { ObjectMessage, Packed } from './remote-objects.js';

/* Between a node and a process that runs its actions. */

/** Carries the messages below, in both directions. */
export const MESSAGES_FD = 3;
/** Carries each `Operation` of the child on an injected object, and its `Outcome`, for which the child blocks. */
export const OPERATIONS_FD = 4;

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

export type ToChild =
  | {
      readonly kind: 'begin';
      readonly engine: EngineDescription;
      readonly injected: readonly (readonly [string, Packed])[];
    }
  | { readonly kind: 'start'; readonly attempt: number; readonly order: AttemptOrder }
  | { readonly kind: 'abort'; readonly attempt: number; readonly reason: string }
  | { readonly kind: 'ping' }
  | LinkEvent
  | ObjectMessage;

export type FromChild =
  | { readonly kind: 'pong' }
  /** The child has run no attempt, and exits. */
  | { readonly kind: 'unusable'; readonly reason: string }
  | { readonly kind: 'ended'; readonly attempt: number; readonly failure: AttemptFailure | undefined }
  | { readonly kind: 'strayError'; readonly error: string }
  | LinkRequest
  | ObjectMessage;
