export * from '@coterie/sdk/native';
