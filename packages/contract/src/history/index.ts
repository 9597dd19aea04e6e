/** The format of history files, and their readers. `@coterie/engine-history` records and explains them. */
export { HISTORY_FOLDER, HistoryFiles, historyFiles } from './files.js';
export { legacyLinkCode, legacyGatherCode, withCode } from './legacy.js';
export { type HistoryFolder, HistoryPages } from './pages.js';
export { type NodeHistory, readHistory } from './read.js';
export {
  FORMAT,
  type RecordKind,
  type Noted,
  type HistoryRecord,
  recordLine,
  parseRecord,
} from './record.js';
export { HistoryStore } from './store.js';
