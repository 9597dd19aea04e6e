/** `node --import .../preload.js`: plants the bug that the environment names, before anything else is loaded. */
import Module, { type LoadFnOutput } from 'node:module';
import { findBug } from './bugs.js';
import { patched } from './patch.js';

type Load = (
  url: string,
  context: object,
  next: (url: string, context: object) => LoadFnOutput,
) => LoadFnOutput;

const name = process.env.COTERIE_PLANTED_BUG;
if (name === undefined) throw new Error('COTERIE_PLANTED_BUG names no bug');
const bug = findBug(name);
// Synchronous hooks halve the time of loading. Node.js 20 lacks them.
const { registerHooks } = Module as { registerHooks?: (hooks: { load: Load }) => void };
if (registerHooks === undefined) Module.register('./patch.js', import.meta.url, { data: bug });
else registerHooks({ load: (url, context, next) => patched(bug, url, next(url, context)) });
