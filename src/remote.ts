export * from '@coterie/http/client';
