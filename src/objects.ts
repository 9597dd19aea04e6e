export * from '@coterie/engine-confdb/objects';
