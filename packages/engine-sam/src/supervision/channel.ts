import { constants } from 'node:os';

/*
 * The messages of a supervised program to its supervisor, one line of text each. `beat` and `failed` get no answer. Each
 * other message gets one line, in order: `ok`, `ok DATA` or `refused REASON`. DATA is in base64.
 */

/** The environment variables of a program with a channel. */
export const Variable = {
  /** The file descriptor of the channel. */
  descriptor: 'COTERIE_SAM_FD',
  /** The number of this start of the program, from 1. */
  instance: 'COTERIE_SAM_INSTANCE',
  /** The heartbeat timeout in milliseconds; 0 for no limit. */
  interval: 'COTERIE_SAM_INTERVAL',
} as const;

/** The most bytes that a program can store. */
export const DATA_LIMIT = 1024 * 1024;

export type ProgramMessage =
  /** A heartbeat. */
  | { readonly kind: 'beat' }
  /** Begins supervision: silence or any end is a failure from now on. If quorum is required, the answer comes once there is quorum. */
  | { readonly kind: 'start' }
  /** Ends supervision. */
  | { readonly kind: 'stop' }
  /** The program has failed. Its supervisor has to kill it and must not restart it. */
  | { readonly kind: 'failed' }
  | { readonly kind: 'warn'; readonly signal: string }
  /** Stores data for later instances. */
  | { readonly kind: 'store'; readonly data: Uint8Array }
  /** Asks for the data of an earlier instance. */
  | { readonly kind: 'load' }
  | { readonly kind: 'refused'; readonly reason: string };

export function isSignal(name: string): boolean {
  return Object.hasOwn(constants.signals, name);
}

export function parseMessage(line: string): ProgramMessage {
  const [kind = '', argument = '', ...more] = line.trim().split(' ');
  if (more.length > 0) return { kind: 'refused', reason: 'too many words' };
  switch (kind) {
    case 'beat':
    case 'start':
    case 'stop':
    case 'failed':
    case 'load':
      return { kind };
    case 'warn':
      return isSignal(argument) ? { kind, signal: argument } : { kind: 'refused', reason: 'no such signal' };
    case 'store': {
      if (argument.length > Math.ceil(DATA_LIMIT / 3) * 4)
        return { kind: 'refused', reason: 'too much data' };
      return { kind, data: Buffer.from(argument, 'base64') };
    }
    default:
      return { kind: 'refused', reason: 'unknown word' };
  }
}
