import type { Custodian } from '@coterie/contract/host';
import lt from 'semver/functions/lt.js';
import valid from 'semver/functions/valid.js';

/** The oldest release that another node, or a plugin's copy of the SDK, may have. */
export const OLDEST_RELEASE = '0.1.11';

export const TOO_OLD = 'COTERIE_E_RELEASE_TOO_OLD';

/** A missing release is too old: every supported one names itself. */
export function isTooOld(release: string | undefined): boolean {
  return release === undefined || (valid(release) !== null && lt(release, OLDEST_RELEASE));
}

/**
 * A bundled SDK has no version to read. Its epoch tracker has had the property `node.lastEpoch` since 0.1.9, so this
 * check finds only the SDKs before that release.
 */
export function hasOldSdk(custodian: Custodian): boolean {
  return (custodian as { node?: { lastEpoch?: number } }).node?.lastEpoch === undefined;
}
