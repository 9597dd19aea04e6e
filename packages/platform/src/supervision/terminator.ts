import { attempt } from '@coterie/contract';
import type { Terminator } from '@coterie/contract/host';
import { loadNative } from '@coterie/contract/native';

/** An export of native/addon.cc. */
interface Addon {
  readonly runTerminable: Terminator | undefined;
}

/** Returns undefined where the native part or one of V8's functions is missing, as in Bun. Engines then use `vm`. */
export function systemTerminator(): Terminator | undefined {
  return attempt(() => loadNative<Addon>(new URL('../../', import.meta.url)).runTerminable);
}
