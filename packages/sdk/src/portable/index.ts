export * from '@coterie/contract/portable';
