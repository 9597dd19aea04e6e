import { definePlugin } from '@coterie/sdk';
import { __Name__Transport } from './transport.js';

/**
 * The export that the manifest in package.json refers to. Its key is the value of `totem.transport` for this transport.
 */
export const plugin = definePlugin({ transports: { '__name__': __Name__Transport } });
