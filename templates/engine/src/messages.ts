import { Session, boundedString, list, struct, u16, u32, type Infer } from '@coterie/sdk';

/** The same number as in the manifest, under `coterie` in package.json. */
export const SERVICE = __service__;

/** The size in bytes of the longest line, in UTF-8. */
export const MAX_LINE_BYTES = 254;
const text = boundedString(u16, MAX_LINE_BYTES);

/** Request 0: a program adds a line. */
export const Text = struct({ text });

/** The answer to request 0, with the number of the line. */
export const Said = struct({ number: u32 });

/** Message 0, to all members: a new line. `session` names the program that waits for the answer. */
export const Say = struct({ session: Session, text });

/** Event 0, to all programs: a new line. */
export const Line = struct({ number: u32, node: u32, text });
export type Line = Infer<typeof Line>;

/** The shared state, which is sent to nodes that were away. */
export const Kept = struct({ said: u32, lines: list(Line) });
