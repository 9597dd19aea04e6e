import type { ProcessEnd } from '@coterie/sdk';

/** The predicate of a sentence about a process. */
export function describeEnd(end: ProcessEnd | undefined): string {
  if (end?.kind === 'not-started') return `could not be started: ${end.reason}`;
  if (end?.kind === 'exit') return `exited with code ${end.code}`;
  return end?.kind === 'signal' ? `was killed by ${end.signal}` : 'has ended';
}
