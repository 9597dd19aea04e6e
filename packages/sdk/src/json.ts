export * from '@coterie/contract/json';
