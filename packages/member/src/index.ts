export { join } from './join.js';
export type { Log, LogLevel } from './log.js';
export { Member, type Readiness } from './member.js';
export type { JoinOptions, Place, Settings } from './options.js';
import './errors.js';
