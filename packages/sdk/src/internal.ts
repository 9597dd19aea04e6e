/** For the tools and the build of this project. These exports are not public, so no plugin imports them. */
export * from '@coterie/contract/internal';
export * from '@coterie/define/internal';
export { processRuns } from './process-runs.js';
