/** For the views across engines of the command `coterie`. It may change in any release. */
export { explainRefusal } from './database-command.js';
export { readKeys } from '../client.js';
export { plainValue, showValue, typeName } from './value.js';
export { isUnowned, MASK } from '../unowned.js';
