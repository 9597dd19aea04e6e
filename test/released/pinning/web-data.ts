/** The data of the pins of the engine `web`. */
import { HOUR } from './engines.js';

export const LIFETIME = 24 * HOUR;
export const SESSION = { cookie: { originalMaxAge: LIFETIME, maxAge: LIFETIME }, user: 'ann' };
export const CACHED = { key: 'page', value: 'é😀' };
export const LIMITER = { windowMs: LIFETIME, limit: 10 };
