import { Session, boundedString, list, struct, u16, u32, type Infer } from '@coterie/sdk';

/** The engine's service number. It must match the number in the manifest (the key `coterie` in package.json). */
export const SERVICE = __service__;

/** The maximum length of a line, in bytes of UTF-8. */
export const MAX_LINE_BYTES = 254;
const text = boundedString(u16, MAX_LINE_BYTES);

/** Request 0, which a program sends to add a line. */
export const Text = struct({ text });

/** The response to request 0. It contains the number of the new line. */
export const Said = struct({ number: u32 });

/**
 * Message 0, which announces a new line to all ring members. `session` identifies the program that is waiting for the
 * response.
 */
export const Say = struct({ session: Session, text });

/** Event 0, to all programs on this node. It announces a new line. */
export const Line = struct({ number: u32, node: u32, text });
export type Line = Infer<typeof Line>;

/** The replicated state. A node receives it as a snapshot when it joins or rejoins the cluster. */
export const Kept = struct({ said: u32, lines: list(Line) });
