import { i64, struct, u32 } from '@coterie/sdk';

/** The engine's service number. It must match the number in the manifest in package.json. */
export const SERVICE = 2001;

/** Request 0, which a program sends to add an amount to the counter. */
export const Amount = struct({ amount: i64 });

/**
 * Message 0, which announces an addition to all ring members. `client` identifies the program on the sender's node that
 * is waiting for the response.
 */
export const Add = struct({ client: u32, amount: i64 });

/**
 * The value of the counter. This layout is used for the responses to requests 0 and 1, for event 0, and for the
 * snapshot that a joining node receives.
 */
export const Value = struct({ value: i64 });
