import { token } from '@coterie/sdk';

/** It has no side effects, so a command may use it. A change of its results needs a new token. */
export interface Slugs {
  of(title: string): string;
}

export const Slugs = token<Slugs>('@acme/slugs/Slugs', '@acme/slugs');
