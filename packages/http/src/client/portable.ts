/*
 * Pages load this folder without a bundler, so no other file of it imports a package. The build replaces the output of
 * this one by the code that it exports.
 */
export * from '@coterie/sdk/portable';
