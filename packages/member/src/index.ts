export { join } from './join.js';
export type { Log, LogLevel } from './log.js';
export type { Readiness } from './health.js';
export { Member } from './member.js';
export type { Discover, DiscoverOptions, JoinOptions, Place, Settings } from './options.js';
import './errors.js';
