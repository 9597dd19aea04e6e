/** For the other packages of this project. These exports are not public. */
export {
  HISTORY_FOLDER,
  HistoryFiles,
  historyFiles,
  legacyGatherCode,
  legacyLinkCode,
  HistoryPages,
  readHistory,
  type NodeHistory,
  type HistoryRecord,
  type RecordKind,
  HistoryStore,
} from '@coterie/sdk/history';
export { MemoryHistory } from './record/memory.js';
export { recording } from './record/recording.js';
