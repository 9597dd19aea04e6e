import type { Trace } from '../trace/trace.js';
import { DaemonChecker } from './daemon-checker.js';
import { DeliveryChecker } from './delivery-checker.js';
import { GroupChecker } from './group-checker.js';
import { LivenessChecker } from './liveness-checker.js';
import { MembershipChecker } from './membership-checker.js';
import { QuorumChecker } from './quorum-checker.js';
import { RestChecker } from './rest-checker.js';
import { StabilityChecker } from './stability-checker.js';

/** The defaults of `window_size` and `max_messages`. */
const WINDOW = 50;
const SHARE = 17;

/**
 * The maximum number of messages that a node sends at a visit of the token, with these settings: the window is open to
 * a node that sends alone, but for the share of another one.
 */
export function mostMessages(maxMessages?: number, window = WINDOW): number {
  return maxMessages ?? Math.max(SHARE, window - SHARE);
}

/** Attaches the checkers of the safety properties, which must hold at any moment, whatever happens to the nodes. */
export function watch(trace: Trace, maxMessages = mostMessages()): void {
  for (const checker of [
    new MembershipChecker(),
    new DeliveryChecker(),
    new StabilityChecker(),
    new GroupChecker(),
    new QuorumChecker(),
    new DaemonChecker(maxMessages),
  ])
    trace.attach(checker);
}

/** Attaches the checkers that judge the end of a run, after the last fault. */
export function watchRest(trace: Trace): void {
  trace.attach(new LivenessChecker());
  trace.attach(new RestChecker());
}
