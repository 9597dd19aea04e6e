import type { ManifestService } from '@coterie/contract/manifest';

/** The inclusive range of wire versions that an engine supports. */
export type WireRange = ManifestService['wire'];
