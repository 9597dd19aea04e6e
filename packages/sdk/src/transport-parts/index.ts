export * from '@coterie/contract/transport';
