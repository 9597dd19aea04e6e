export * from '@coterie/testkit/simulation';
