export * from '@coterie/sdk/host';
