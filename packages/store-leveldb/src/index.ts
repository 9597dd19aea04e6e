export { plugin } from './plugin.js';
export { restore, type Restored, type RestoreOptions } from './restore.js';
