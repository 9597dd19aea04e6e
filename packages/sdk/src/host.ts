export * from '@coterie/contract/host';
