import { formatRing } from '@coterie/sdk';
import { QuorumClient } from '../client.js';

export interface VoteStatus {
  readonly quorate: boolean;
  readonly expected: number;
  readonly total: number;
  /** Votes that the ring needs to be quorate. */
  readonly needed: number;
  readonly flags: readonly string[];
}

export interface RingStatus {
  readonly ring: string;
  readonly members: readonly number[];
  readonly quorate: boolean;
  readonly votes: VoteStatus | undefined;
}

/** Asks the quorum service for the present ring, its votes and whether it is quorate. */
export async function readRing(runDir: string): Promise<RingStatus> {
  await using client = await QuorumClient.connect({ runDir });
  const votes = (await client.hasProvider()) ? await readVotes(client) : undefined;
  for await (const { quorate, ring, members } of client.watch()) {
    return { ring: formatRing(ring), members, quorate, votes };
  }
  throw new Error('the daemon ended its quorum events without an error');
}

export async function readVotes(client: QuorumClient): Promise<VoteStatus> {
  const { expectedVotes, totalVotes, quorum, flags } = await client.info();
  const { quorate, ...others } = flags;
  const set = Object.entries(others).filter(([, on]) => on);
  return {
    quorate,
    expected: expectedVotes,
    total: totalVotes,
    needed: quorum,
    flags: set.map(([name]) => name),
  };
}
