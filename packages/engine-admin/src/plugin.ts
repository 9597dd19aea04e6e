import { definePlugin } from '@coterie/sdk';
import { AdminEngine } from './engine.js';

export const plugin = definePlugin({ engines: [AdminEngine] });
