/** For the views across engines of the command `coterie`. It may change in any release. */
export { readRing, readVotes, type RingStatus, type VoteStatus } from './read-ring.js';
