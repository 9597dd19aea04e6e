import './errors.js';

export type { Authenticate, Authenticated } from './access/authenticator.js';
export { jwt, type JwtOptions } from './access/jwt.js';
export { httpHandler, type HttpHandler, type HttpOptions } from './handler.js';
