export * from '@coterie/define';
