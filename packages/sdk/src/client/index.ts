export * from '@coterie/contract/client';
