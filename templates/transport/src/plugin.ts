import { definePlugin } from '@coterie/sdk';
import { __Name__Transport } from './transport.js';

/**
 * The export that the manifest in package.json refers to. The key under `transports` is the name that selects this
 * transport in `totem.transport`.
 */
export const plugin = definePlugin({ transports: { '__name__': __Name__Transport } });
