import { randomInt } from 'node:crypto';
import type { Random } from '@coterie/contract';

export const systemRandom: Random = {
  below: (bound) => randomInt(bound),
};
