/* Finds the state that one history had at a moment. */
import type { Chunk, LoggedCommit } from '../archive/chunks.js';
import { NO_POSITION, countOf, timeOf, type Range } from '../archive/positions.js';
import type { HistoryFiles } from './history-files.js';
import { LATEST, momentText } from './moments.js';

export type Finding =
  /** A later commit confirms that the state has lasted until the moment. */
  | { readonly kind: 'held'; readonly position: string }
  /** The history ends before the moment, at `time`. */
  | { readonly kind: 'ended'; readonly position: string; readonly time: number }
  /** The files begin after the moment. `isFounding` tells that nothing came before them. */
  | { readonly kind: 'later'; readonly time: number; readonly isFounding: boolean }
  | { readonly kind: 'unknown'; readonly why: string }
  /** There is no log, as with an engine without tables. */
  | { readonly kind: 'unlogged' };

/**
 * Goes by the commits' times and not by their ancestry, so it also finds a state that a restore has abandoned.
 * @throws Unusable
 */
export async function positionAt(files: HistoryFiles, moment: number): Promise<Finding> {
  const setBacks = await files.chunks(({ follows, firstTime }) => firstTime < timeOf(follows));
  const repeated = setBacks.find(
    ({ follows, firstTime }) => firstTime <= moment && moment <= timeOf(follows),
  );
  if (repeated !== undefined) {
    const [from, to] = [timeOf(repeated.follows), repeated.firstTime].map(momentText);
    return {
      kind: 'unknown',
      why: `its time was set back from ${from} to ${to}, so the times between occur twice`,
    };
  }
  // What came before the time was set back has higher times than the commits that followed it.
  const isOutdated = (chunk: Range): boolean =>
    setBacks.some(
      ({ follows }) =>
        timeOf(follows) < moment &&
        countOf(chunk.position) <= countOf(follows) &&
        chunk.lastTime <= timeOf(follows),
    );
  const near = await chunksAround(files, moment, isOutdated);
  const commits: Omit<LoggedCommit, 'text'>[] = [];
  for (const chunk of near)
    for (const { follows, position, time, generation } of await files.commits(chunk))
      commits.push({ follows, position, time, generation });
  commits.sort((a, b) => a.time - b.time || countOf(a.position) - countOf(b.position));
  const last = commits.findLast(({ time }) => time <= moment);
  const later = commits.filter(({ time }) => time > moment);
  if (last === undefined) {
    const isFounding = later.some(({ follows }) => follows === NO_POSITION);
    return later.length === 0 ? { kind: 'unlogged' } : { kind: 'later', time: later[0]!.time, isFounding };
  }
  const { position, time, generation } = last;
  // A force continues from the state of one node, although the others may have held later states in between.
  if (later.some((each) => each.follows === position && each.generation === generation))
    return { kind: 'held', position };
  const damaged = files.lost.find(
    (chunk) => chunk.lastTime >= time && countOf(chunk.position) > countOf(position),
  );
  const next = later[0]?.time ?? (moment === LATEST ? undefined : damaged?.lastTime);
  if (next === undefined) return { kind: 'ended', position, time };
  // The moment of a commit is the end of a gap that the operator can ask for.
  if (moment === time) return { kind: 'held', position };
  return { kind: 'unknown', why: `its archive has a gap from ${momentText(time)} to ${momentText(next)}` };
}

/** Returns the chunks that contain the moment, and the nearest ones before and after it. */
async function chunksAround(
  files: HistoryFiles,
  moment: number,
  isOutdated: (chunk: Range) => boolean,
): Promise<Chunk[]> {
  let [before, after] = [-Infinity, Infinity];
  let near: Chunk[] = [];
  const isNear = ({ firstTime, lastTime }: Range): boolean => lastTime >= before && firstTime <= after;
  await files.visit((chunk) => {
    if (isOutdated(chunk) || !isNear(chunk)) return;
    if (chunk.lastTime <= moment) before = chunk.lastTime;
    if (chunk.firstTime > moment) after = chunk.firstTime;
    near = [...near.filter(isNear), chunk];
  });
  return near;
}
