export { plugin } from './plugin.js';
export { restore, type Restored } from './restore.js';
