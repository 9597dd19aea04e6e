export * from '@coterie/cli-kit';
