export * from '@coterie/sdk';
