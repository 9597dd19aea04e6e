import type { NodeId, RingStall } from '@coterie/contract';

/** What a ring waits for. */
export interface Wait {
  readonly cause: RingStall['cause'];
  readonly nodes: readonly NodeId[];
  /** Whether the other nodes could continue without this one. */
  readonly self: boolean;
  /** The engine that is being synchronised, if this node has it. */
  readonly engine?: string | undefined;
}

export function describeStall({ cause, nodes, engine }: Wait): string {
  if (nodes.length === 0) return cause === 'membership' ? 'a new ring is being formed' : 'the token is late';
  const who = `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(' ')}`;
  switch (cause) {
    case 'token':
      return `it waits for the token, which this node has passed to ${who}`;
    case 'membership':
      return `it waits for ${who} to agree on a new ring`;
    case 'receive':
      return `it waits for ${who} to receive a message, although the token passes`;
    case 'send':
      return `it waits for a message from ${who}, although the token passes`;
    case 'flow-control':
      return `flow control keeps ${who} from sending`;
    case 'synchronisation':
      return `it waits for ${who} to synchronise${engine === undefined ? '' : ` the engine ${engine}`}`;
  }
}
