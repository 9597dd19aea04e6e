export * from '@coterie/sdk/define';
