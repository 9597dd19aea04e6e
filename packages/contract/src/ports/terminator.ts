import { token } from './token.js';

/**
 * Runs `work`, and terminates it if it takes more than `timeoutMs` of real time. Returns false if `work` was
 * terminated. Termination does not run `finally` blocks.
 */
export type Terminator = (work: () => void, timeoutMs: number) => boolean;
export const Terminator = token<Terminator | undefined>('Terminator');
