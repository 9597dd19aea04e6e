export { readKeys } from '@coterie/engine-confdb/internal';
export { readRing, readVotes } from '@coterie/engine-quorum/internal';
