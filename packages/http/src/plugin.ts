import { definePlugin } from '@coterie/sdk';
import { HttpFrontEnd } from './daemon/front-end.js';

export const plugin = definePlugin({ frontEnds: [HttpFrontEnd] });
