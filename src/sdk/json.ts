export * from '@coterie/sdk/json';
