import { token } from './token.js';

/** Runs `work`, and returns false if it was terminated after `timeoutMs` of real time. A termination runs no `finally`. */
export type Terminator = (work: () => void, timeoutMs: number) => boolean;
export const Terminator = token<Terminator | undefined>('Terminator');
