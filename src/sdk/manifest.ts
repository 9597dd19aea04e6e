export * from '@coterie/sdk/manifest';
