/** For the views of `coterie` that span engines: dashboard, logs and report. These exports are not public. */
export { NONE, beginOfIncident, changesOf } from '../explain/changes.js';
export { explainEach } from '../explain/explain.js';
export { askNodes, nodeNames, stateAfter, type Histories, type Missing } from './cluster.js';
export { missingText } from './gather.js';
export { historyFilesAt, stateDir, stateFolders } from './source.js';
export { localTime } from './time.js';
