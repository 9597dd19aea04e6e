export * from '@coterie/sdk/history';
