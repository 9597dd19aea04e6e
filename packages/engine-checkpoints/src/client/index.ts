export { mayHaveTakenEffect } from '@coterie/sdk/client';
export { CheckpointsClient, type TableOptions } from './checkpoints-client.js';
export { UnreadableEntry, type Entry } from './entry.js';
export { type ChangeOptions, type ReadOptions, type Table, type WriteOptions } from './table.js';
export { type Change, type Notice, type WatchOptions } from './watch.js';
