import type { ManifestService } from '@coterie/contract/manifest';

/** The versions of its messages that an engine speaks, both ends included. */
export type WireRange = ManifestService['wire'];
