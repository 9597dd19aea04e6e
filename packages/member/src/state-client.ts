import { setTimeout } from 'node:timers/promises';
import { value } from '@coterie/sdk';
import type { DaemonOptions } from '@coterie/sdk/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';

/** Milliseconds between attempts to reach a node that has started again. */
const RETRY_DELAY_MS = 100;

/**
 * Yields the value of a key of the node's database, and each later one, until `signal` aborts or the member has ended.
 */
export async function* valuesOf(
  member: Pick<DaemonOptions, 'open'>,
  key: string,
  signal: AbortSignal,
): AsyncGenerator<unknown, void> {
  while (!signal.aborted) {
    try {
      await using database = await ConfdbClient.connect({ ...member, signal });
      const changes = await database.track(key, { signal });
      yield (await database.get(key))?.value;
      for await (const change of changes) yield change.value?.value;
    } catch {
      // Another process takes the node over, or the member ends, which aborts the signal.
    }
    await setTimeout(RETRY_DELAY_MS, undefined, { signal }).catch(() => undefined);
  }
}

export async function force(member: Pick<DaemonOptions, 'open'>): Promise<void> {
  await using database = await ConfdbClient.connect(member);
  await database.set('runtime.force_state', value.string('yes'));
}
