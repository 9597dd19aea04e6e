export * from '@coterie/testkit';
