export * from '@coterie/sdk/client';
