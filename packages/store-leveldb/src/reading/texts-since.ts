import type { Chunk } from '../archive/chunks.js';
import { NO_POSITION, countOf, finder, timeOf } from '../archive/positions.js';
import { Unusable, type HistoryFiles } from './history-files.js';

/** The archive lacks commits between its entries at these two times. Without `from`, it begins at `to`. */
export interface Gap {
  readonly from: number | undefined;
  readonly to: number;
}

type Step = Gap | { readonly chunk: Chunk; readonly last: string };

/**
 * Yields the texts of the commits that have led to a position, the oldest first, and the gaps between them. The first
 * texts may be older than `since`. Commits that a restore has abandoned do not appear.
 */
export async function* textsSince(
  files: HistoryFiles,
  position: string,
  since: number,
): AsyncGenerator<string[] | Gap, void> {
  const stepsAfter = async (count: number): Promise<Step[]> =>
    stepsTo(await files.chunks(() => true), position, since, count);
  /** The count of the last commit that was yielded. */
  let done = 0;
  for (let steps = await stepsAfter(done), step; (step = steps.pop()) !== undefined;) {
    if (!('chunk' in step)) {
      yield step;
      continue;
    }
    const { chunk, last } = step;
    try {
      const commits = (await files.commits(chunk)).filter(
        (each) => countOf(each.position) > done && countOf(each.position) <= countOf(last),
      );
      if (commits.at(-1)?.position !== last) files.reject(chunk);
      done = countOf(last);
      yield commits.map(({ text }) => text);
    } catch (error) {
      if (!(error instanceof Unusable)) throw error;
      steps = await stepsAfter(done);
    }
  }
}

/** Walks back from the target until `since` or the count `done`, and so returns the latest step first. */
function stepsTo(chunks: readonly Chunk[], target: string, since: number, done: number): Step[] {
  const find = finder(chunks);
  const steps: Step[] = [];
  for (let position = target; countOf(position) > done && timeOf(position) >= since;) {
    const chunk = find(position);
    if (chunk !== undefined) {
      steps.push({ chunk, last: position });
      position = chunk.follows;
      continue;
    }
    let before: Chunk | undefined;
    // The gap ends where the state is known again, so that `--at` names the same end.
    let to: number | undefined;
    for (const each of chunks) {
      if (each.follows === position) to = Math.min(to ?? Infinity, each.firstTime);
      const isEarlier = countOf(each.position) < countOf(position) && each.lastTime <= timeOf(position);
      const lead =
        each.lastTime - (before?.lastTime ?? 0) || countOf(each.position) - countOf(before?.position ?? '0');
      if (isEarlier && lead > 0) before = each;
    }
    steps.push({ from: before?.lastTime, to: Math.max(to ?? 0, timeOf(position)) });
    position = before?.position ?? NO_POSITION;
  }
  return steps;
}
