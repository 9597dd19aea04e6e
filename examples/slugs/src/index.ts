import { token } from '@coterie/sdk';

/**
 * Turns titles into slugs. The service has no side effects, so a command may use it. If you change the results that it
 * returns, publish it under a new token.
 */
export interface Slugs {
  of(title: string): string;
}

export const Slugs = token<Slugs>('@acme/slugs/Slugs', '@acme/slugs');
