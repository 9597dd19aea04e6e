import { CsError, formatRing } from '@coterie/sdk';
import { unless } from '@coterie/sdk/client';
import { QuorumClient, type VoteInfo } from '../client.js';

export interface VoteStatus {
  readonly quorate: boolean;
  readonly expected: number;
  readonly total: number;
  /** Votes that the ring needs to be quorate. */
  readonly needed: number;
  readonly flags: readonly string[];
  /** The members without a vote. Absent if there are as many votes as members. */
  readonly nonVoters?: readonly number[];
  /** The members on which the quorum device casts no vote. Absent unless it casts one here. */
  readonly withoutDevice?: readonly number[];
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
  for await (const { quorate, ring, members } of client.watch()) {
    const votes = (await client.hasProvider()) ? await readVotes(client, members) : undefined;
    return { ring: formatRing(ring), members, quorate, votes };
  }
  throw new Error('the daemon ended its quorum events without an error');
}

export async function readVotes(client: QuorumClient, members: readonly number[] = []): Promise<VoteStatus> {
  const { expectedVotes, totalVotes, quorum, flags } = await client.info();
  const { quorate, ...others } = flags;
  const set = Object.entries(others).filter(([, on]) => on);
  return {
    quorate,
    expected: expectedVotes,
    total: totalVotes,
    needed: quorum,
    flags: set.map(([name]) => name),
    ...(totalVotes < members.length && {
      nonVoters: await select(client, members, ({ votes }) => votes === 0),
    }),
    ...(flags.deviceCastsVote && {
      withoutDevice: await select(client, members, (info) => !info.flags.deviceCastsVote),
    }),
  };
}

async function select(
  client: QuorumClient,
  members: readonly number[],
  matches: (info: VoteInfo) => boolean,
): Promise<number[]> {
  // A member that has just joined may not have reported yet.
  const infos = await Promise.all(
    members.map((node) => unless(undefined, [CsError.NOT_EXIST], client.info(node))),
  );
  return members.filter((_, i) => infos[i] !== undefined && matches(infos[i]));
}
