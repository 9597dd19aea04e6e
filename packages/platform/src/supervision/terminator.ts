import { attempt } from '@coterie/contract';
import type { Terminator } from '@coterie/contract/host';
import { loadAddon } from '../processes/addon.js';

/** Returns undefined where the native part or one of V8's functions is missing, as in Bun. Engines then use `vm`. */
export function systemTerminator(): Terminator | undefined {
  return attempt(() => loadAddon().runTerminable);
}
