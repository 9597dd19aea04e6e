import type { SamClient } from '@coterie/engine-sam/client';
import type { Supervised } from '../../page/update.js';

/** Reads what `coterie sam list` shows. */
export async function readSupervised(client: SamClient): Promise<Supervised> {
  const { programs, elsewhere } = await client.survey();
  return {
    programs: programs.map(({ pollPeriod: _, lastUpdated: __, lastOutput, ...program }) => ({
      ...program,
      output: lastOutput?.split('\n') ?? [],
    })),
    elsewhere: elsewhere.map(({ id, node }) => ({ id, node })),
  };
}
