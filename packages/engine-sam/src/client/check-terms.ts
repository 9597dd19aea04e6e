import { constants } from 'node:os';
import { type OptionKinds, checkArgument, checkOptions, wrongArgument } from '@coterie/sdk/portable';
import type { Terms } from '../supervision/terms.js';

const KINDS: OptionKinds<Terms> = {
  environment: 'object',
  directory: 'string',
  policy: ['quit', 'restart', 'always'],
  health: ['exit', 'pipe', 'library'],
  requiresQuorum: 'flag',
  interval: 'number',
  killTimeout: 'number',
  workerDelay: 'number',
  backoff: 'number',
  backoffMax: 'number',
  maxRestarts: 'number',
};

/**
 * Checks the terms of a program. Returns them without those that are undefined, so that their defaults apply.
 * @throws TypeError COTERIE_E_ARGUMENT
 */
export function checkTerms<T extends Partial<Terms>>(terms: T): T {
  const { command, warnSignal = 'SIGTERM' } = checkArgument('terms', terms, 'object');
  if (!Array.isArray(command) || typeof command[0] !== 'string')
    throw wrongArgument('command', 'an array of a program and its arguments', command);
  if (!Object.hasOwn(constants.signals, warnSignal) && !Number.isInteger(warnSignal))
    throw wrongArgument('warnSignal', 'the name of a signal, such as "SIGTERM"', warnSignal);
  const entries = Object.entries(
    checkOptions<Partial<Terms>>(terms, KINDS, false, ['command', 'warnSignal']),
  );
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as T;
}
