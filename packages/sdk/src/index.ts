export * from '@coterie/contract';
