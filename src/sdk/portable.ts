export * from '@coterie/sdk/portable';
