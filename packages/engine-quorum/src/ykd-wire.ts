import { MAX_NODES, safeU64, struct, u32 } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';
import type { YkdState } from './ykd.js';

/** The messages between members. Each names its ring, so that late ones of an earlier ring can be ignored. */
export const YkdMessage = { state: 0, attempt: 1 } as const;

/** The maximum number of ambiguous sessions. */
export const MAX_AMBIGUOUS = 64;

const validators = new URL('validators.cjs', import.meta.url);
const number = { type: 'integer', minimum: 0, maximum: Number.MAX_SAFE_INTEGER };
const session = {
  type: 'object',
  properties: { id: number, members: { type: 'array', items: number, minItems: 1, maxItems: MAX_NODES } },
  required: ['id', 'members'],
};

/** The state of a node, in messages and on disk. */
export const StateText = json<YkdState>(
  {
    type: 'object',
    properties: {
      id: number,
      lastPrimary: session,
      ambiguous: { type: 'array', items: session, maxItems: MAX_AMBIGUOUS },
    },
    required: ['id', 'lastPrimary', 'ambiguous'],
  },
  validators,
);

const Ring = struct({ representative: u32, sequence: safeU64 });
export const StateOf = struct({ ring: Ring, state: StateText });
/** The sender has saved that it takes part in this session. */
export const Attempt = struct({ ring: Ring, session: safeU64 });
