import { definePlugin } from '@coterie/sdk';
import { MemberEngine } from './engine.js';

/** The export that the manifest in plan.ts refers to. */
export const plugin = definePlugin({ engines: [MemberEngine] });
