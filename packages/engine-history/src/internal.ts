/** For the other packages of this project. These exports are not public. */
export { HISTORY_FOLDER, HistoryFiles, historyFiles } from './record/files.js';
export { legacyGatherCode, legacyLinkCode } from './record/legacy.js';
export { MemoryHistory } from './record/memory.js';
export { HistoryPages } from './record/pages.js';
export { readHistory, type NodeHistory } from './record/read.js';
export type { HistoryRecord, RecordKind } from './record/record.js';
export { recording } from './record/recording.js';
export { HistoryStore } from './record/store.js';
