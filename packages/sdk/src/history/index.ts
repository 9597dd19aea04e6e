export * from '@coterie/contract/history';
