import type { Plugin } from '@coterie/sdk';
import { web } from './index.js';

export const plugin: Plugin = web;
