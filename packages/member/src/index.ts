export { join } from './join.js';
export type { Log, LogLevel } from './log.js';
export { Member, type Readiness } from './member.js';
export type { Discover, DiscoverOptions, JoinOptions, Place, Settings } from './options.js';
import './errors.js';
