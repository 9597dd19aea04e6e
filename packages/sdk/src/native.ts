export * from '@coterie/contract/native';
