import './errors.js';

export { httpHandler, type HttpHandler, type HttpOptions } from './handler.js';
