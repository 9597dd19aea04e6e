/** For the other packages of this project. These exports are not public. */
export {
  HistoryFiles,
  HistoryPages,
  readHistory,
  type NodeHistory,
  type HistoryRecord,
  HistoryStore,
} from '@coterie/sdk/history';
export { MemoryHistory } from './record/memory.js';
export { recording } from './record/recording.js';
