import type { Infer } from '../codec/codec.js';
import { u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import { decoded, extended } from './decoding.js';
import { DIGEST, digestOf, encoded } from './entry-messages.js';
import { EpochConfig, EpochId } from './epoch.js';
import { Flag } from './report.js';

const FORMAT = 1;
const Content = extended(struct({ format: u32, flags: u32, config: EpochConfig }), 'stored', EpochId);

/** What a node persists in its folder, like Raft's hard state. Its store has reached at least epoch `stored`. */
export type HardState = Omit<Infer<typeof Content>, 'format'>;

export function fileOf(state: HardState): Uint8Array {
  const content = encoded(Content, { format: FORMAT, ...state });
  return Buffer.concat([digestOf(content), content]);
}

/** Decodes a hard state file. Returns undefined if it is damaged or has a later format. */
export function hardStateOf(file: Uint8Array): HardState | undefined {
  const content = file.subarray(DIGEST);
  if (Buffer.compare(digestOf(content), file.subarray(0, DIGEST)) !== 0) return undefined;
  const state = decoded(Content, content);
  return state?.format === FORMAT ? state : undefined;
}

/**
 * Returns whether the state that a hard state file describes may have been written to. If the result is false, a state
 * of a different origin can replace this state without a conflict.
 */
export function mayHaveWrites(file: Uint8Array): boolean {
  const state = hardStateOf(file);
  return state === undefined || (state.flags & (Flag.used | Flag.durable)) !== 0;
}
