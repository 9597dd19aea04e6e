/* The same engine as in the package's main module, which is durable by default. */
export { web } from './index.js';
