import type { NodeId } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';

/** An event that would make this partition gain or lose quorum. */
export interface QuorumChange {
  readonly what: 'join' | 'loss' | 'cancel-wait-for-all' | 'expected-votes';
  /** The nodes that would all have to join or leave for the change to occur. */
  readonly nodes: readonly NodeId[];
  /** For the change `expected-votes`, the number of expected votes that would have to be set. */
  readonly votes?: number;
}

/** Explains why this partition is or is not quorate. Any one of the `changes` would be enough to reverse that. */
export interface Explanation {
  readonly quorate: boolean;
  readonly reason: string;
  readonly changes: readonly QuorumChange[];
}

const validators = new URL('validators.cjs', import.meta.url);
const nodes = { type: 'array', items: { type: 'integer' } };
export const ExplanationText = json<Explanation>(
  {
    type: 'object',
    properties: {
      quorate: { type: 'boolean' },
      reason: { type: 'string' },
      changes: {
        type: 'array',
        items: {
          type: 'object',
          properties: { what: { type: 'string' }, nodes, votes: { type: 'integer' } },
          required: ['what', 'nodes'],
        },
      },
    },
    required: ['quorate', 'reason', 'changes'],
  },
  validators,
);
