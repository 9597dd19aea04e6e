export * from '@coterie/sdk/transport';
