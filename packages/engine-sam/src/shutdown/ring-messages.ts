import { message, u32 } from '@coterie/sdk';

/**
 * `dependent`: the sender has programs that require quorum, and answers each `leaving` with a `consent`.
 */
export const ShutdownMessage = { dependent: 16, leaving: 17, consent: 18 } as const;

/** No program of the sender needs the vote of this node. */
export const Consent = message({ node: u32 });
