/** What the ring's campaign in this repository needs from the simulator. It is not public, and may change in any release. */
export { sameNodes } from './check/rings.js';
export { mostMessages, watch, watchRest } from './check/watch.js';
export { impossible, ringEvents, ringStates } from './trace/coverage.js';
