import { ROOT } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import type { Releases } from './platform.js';
import { releaseIn } from './release.js';

/** Loads this checkout or `$SCENARIO_PROJECT`, and the previous release or `$RELEASED_PROJECT`. */
export async function releases(): Promise<Releases> {
  return {
    current: await releaseIn(process.env['SCENARIO_PROJECT'] ?? ROOT),
    earlier: await releaseIn(await releasedProject()),
  };
}
