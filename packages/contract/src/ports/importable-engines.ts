import { token } from './token.js';

/**
 * Offered by a host that may import its engines' modules again: a daemon, or the thread of a member. In the
 * thread of a program, such a module may be the program itself.
 */
export const ImportableEngines = token<true>('ImportableEngines');
