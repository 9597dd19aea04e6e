/** Helpers for clients and tools. They import nothing outside this folder, so they also run in a browser. */
export { onAbort, sleep, unlessAborted, withController } from './abort.js';
export { AsyncQueue } from './async-queue.js';
export {
  type ArgumentKind,
  type OptionKinds,
  checkArgument,
  checkOptions,
  refuseUnknownOptions,
  wrongArgument,
} from './check-argument.js';
export { oneLine, printable, printableJson } from './escape.js';
export { argumentOutOfRange, invalidArgument } from './invalid-argument.js';
export { LatestValue } from './latest-value.js';
export { notPlainData } from './not-plain-data.js';
export { fromTypedJson, toTypedJson, withTypes } from './typed-json.js';
