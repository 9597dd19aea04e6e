import type { NodeId } from '@coterie/sdk';
import { json } from '@coterie/sdk/json';

/** An event that would give quorum to this partition, or take it away. */
export interface QuorumChange {
  readonly what: 'join' | 'loss' | 'cancel-wait-for-all' | 'expected-votes';
  /** The nodes that would all have to join or leave. */
  readonly nodes: readonly NodeId[];
  /** The expected votes to set. */
  readonly votes?: number;
}

/** Why this partition is or is not quorate. Each of `changes` would be enough to change that. */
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
