export * from '@coterie/contract/manifest';
