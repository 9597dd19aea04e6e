import { setTimeout as sleep } from 'node:timers/promises';
import { reason } from '../level-errors.js';
import { ARCHIVE_WAIT_MS, type ArchiveAnswer, type ArchivedEngine } from '../wire.js';
import type { Archive } from './archive.js';
import { NO_POSITION, countOf } from './positions.js';

const POLL_MS = 10;
/** A ring that is forming gets this long to reach quorum. */
const QUORUM_WAIT_MS = 5000;

/**
 * Answers a reader once the archive has all writes that were acknowledged before now.
 * @param only the name of an engine, or empty for all engines
 */
export async function answerReader(archive: Archive, only: string): Promise<ArchiveAnswer> {
  const { folder, excluded } = archive;
  if (!archive.isOn) return { engines: {}, excluded };
  const began = performance.now();
  let hasPassed: boolean;
  while (!(hasPassed = await archive.ring!.barrier()) && performance.now() - began < QUORUM_WAIT_MS)
    await pause(10 * POLL_MS);
  const deadline = began + ARCHIVE_WAIT_MS - 1000;
  const names = archive.archived.filter((name) => only === '' || name === only);
  const problems = await Promise.all(
    names.map((name) =>
      hasPassed ? problemOf(archive, name, deadline) : Promise.resolve('this node has no quorum'),
    ),
  );
  const engines: Record<string, ArchivedEngine> = {};
  names.forEach((name, at) => {
    const [own, problem] = [archive.engines.get(name), problems[at]];
    const [history, position] = [own?.folder.history, own?.log.writtenPosition];
    if (history !== undefined || problem !== undefined)
      engines[name] = {
        ...(history && { history }),
        ...(position && { position }),
        ...(problem && { problem }),
      };
  });
  const empty = names.filter((name) => !Object.hasOwn(engines, name));
  return { folder: folder!, engines, excluded, empty };
}

/** Brings an engine's archive up to date. Returns why that has failed, if it has. */
async function problemOf(archive: Archive, name: string, deadline: number): Promise<string | undefined> {
  const until = async (holds: () => boolean): Promise<boolean> => {
    for (; performance.now() < deadline; await pause(POLL_MS)) if (holds()) return true;
    return false;
  };
  const tables = (): ReturnType<Archive['tables']['get']> => archive.tables.get(name);
  if (!(await until(() => (tables() ? tables()!.time() !== undefined : archive.look(name)))))
    return `this node does not have the latest state of ${name}`;
  const position = tables()?.position() ?? NO_POSITION;
  const logged = (): string => archive.engines.get(name)?.log.last?.position ?? NO_POSITION;
  if (!(await until(() => countOf(logged()) >= countOf(position))))
    return `the latest writes of ${name} are not safe yet`;
  const own = archive.engines.get(name);
  let outcome: { problem?: string } | undefined;
  (own?.complete() ?? Promise.resolve()).then(
    () => (outcome = {}),
    (error: unknown) => (outcome = { problem: `the archive cannot be written (${reason(error)})` }),
  );
  await until(() => outcome !== undefined);
  return outcome ? outcome.problem : 'the archive is still being written, or its folder does not answer';
}

function pause(ms: number): Promise<void> {
  return sleep(ms, undefined, { ref: false });
}
