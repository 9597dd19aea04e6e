import { definePlugin } from '@coterie/sdk';
import { orders } from './orders.js';
import { reporter } from './reporter.js';

export const plugin = definePlugin({ engines: [orders.engine], provides: [reporter] });
