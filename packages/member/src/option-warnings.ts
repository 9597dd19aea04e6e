import { MAKE_A_KEY } from './missing-key.js';
import type { DiscoverOptions, JoinOptions } from './options.js';

/** Warnings about options with which a member runs, but not as its author thinks. */
export function optionWarnings({ key }: JoinOptions | DiscoverOptions): readonly string[] {
  const isWeak = key && isTrivial(typeof key === 'string' ? key : Buffer.from(key).toString('latin1'));
  return isWeak ? [`COTERIE_W_MEMBER_KEY: the key is easy to guess. ${MAKE_A_KEY}`] : [];
}

/** Few different characters, a repetition, a run such as 1234 or abcd, or a placeholder. */
function isTrivial(key: string): boolean {
  let steps = 0;
  for (let i = 1; i < key.length; i++) if (Math.abs(key.charCodeAt(i) - key.charCodeAt(i - 1)) <= 1) steps++;
  return (
    new Set(key).size < 5 ||
    (key + key).indexOf(key, 1) < key.length ||
    steps > 0.75 * key.length ||
    (key.length < 32 && /change.?me|password|secret|example|qwert/i.test(key))
  );
}
