import type { Problem } from '@coterie/contract';
import { MAX_VALUE_BYTES } from '../../wire/values.js';
import type { Limit, Quota } from '../../storage/quota.js';

const WARNING_SHARE = 0.8;

/** The text has no figure that changes with each write, so that all nodes report the same. */
export function fullProblem(engine: string, { data, memory, keys }: Quota): Problem | undefined {
  const inspect = `"coterie inspect ${engine}" shows the sizes.`;
  const limits = [
    {
      limit: data,
      name: `its maxBytes, ${data.bytes}`,
      hint: `Delete rows, or deploy the engine with a larger maxBytes. ${inspect}`,
    },
    memory && {
      limit: memory,
      name: `the memory of node ${memory.node}`,
      hint: `Delete rows, or give that node a larger heap (--max-old-space-size) and a higher container memory limit. ${inspect}`,
    },
    {
      limit: keys,
      name: 'the room for its idempotency keys',
      hint: `Keys expire after 24 hours. Send them with an earlier expiry, or give the nodes more memory. ${inspect}`,
    },
  ].filter((each) => each !== undefined);
  const { limit, name, hint } = limits.reduce((a, b) => (shareOf(b.limit) > shareOf(a.limit) ? b : a));
  if (shareOf(limit) < WARNING_SHARE) return undefined;
  // From here on, an ordinary command may be refused.
  const isFull = limit.bytes - limit.usedBytes <= Math.min(MAX_VALUE_BYTES, limit.bytes / 20);
  return {
    what: `The engine ${engine} is ${isFull ? 'full' : 'over 80 % full'}. The limit is ${name}.`,
    hint,
  };
}

function shareOf({ usedBytes, bytes }: Limit): number {
  return bytes === 0 ? 1 : usedBytes / bytes;
}
