import { stat } from 'node:fs/promises';
import type { StoreRecord } from '@coterie/sdk';
import { foldersIn } from '../archive/files.js';
import { NO_POSITION, countOf, timeOf } from '../archive/positions.js';
import type { ArchiveAnswer } from '../wire.js';
import { askNode } from './ask-node.js';
import { HistoryFiles, withUsable } from './history-files.js';
import { LATEST, momentText } from './moments.js';
import { positionAt, type Finding } from './position-at.js';
import { recordsAt } from './records-at.js';
import { textsSince, type Gap } from './texts-since.js';

export interface ArchivedState {
  /** The records of a backup of the engine. */
  readonly records: StoreRecord[];
  /** The time of the last write. If `isExact` is false, it is the time of a backup, and later writes are missing. */
  readonly time: number;
  readonly isExact: boolean;
}

export interface ReaderOptions {
  /** An archive to read without a node. By default, the node in the run folder names its archive. */
  readonly folder?: string | undefined;
  readonly runDir: () => string;
  /** Limits the node's wait to this engine. */
  readonly engine?: string;
  /** Receives a sentence for each damaged file. */
  readonly remark: (text: string) => void;
}

/** A node notes about once a minute that an engine is idle. After twice as long, it has ceased to archive the engine. */
const MAX_SILENCE_MS = 120_000;

type Found = readonly [HistoryFiles, Finding];

/** Reads what all nodes have written into an archive. Its methods throw a RangeError that says what is missing. */
export class ArchiveReader {
  private constructor(
    private readonly folder: string,
    private readonly histories: readonly HistoryFiles[],
    /** What the node has said, once its archive was up to date. */
    private readonly node: ArchiveAnswer | undefined,
  ) {}

  static async open({ folder, runDir, engine, remark }: ReaderOptions): Promise<ArchiveReader> {
    if (folder === undefined) return ArchiveReader.of(await askNode(runDir(), engine), remark);
    if (!(await stat(folder).catch(unreadable)).isDirectory())
      throw new RangeError(`${folder} is not a folder`);
    return new ArchiveReader(folder, await historiesIn(folder, remark), undefined);
  }

  static async of(node: ArchiveAnswer, remark: (text: string) => void): Promise<ArchiveReader> {
    if (node.folder === undefined)
      throw new RangeError(
        'this node keeps no archive, because it has no state folder or store.keep_hours is 0',
      );
    return new ArchiveReader(node.folder, await historiesIn(node.folder, remark), node);
  }

  /** The engines that have files, or that the node archives. */
  get engines(): string[] {
    const names = [...this.histories.map(({ engine }) => engine), ...Object.keys(this.node?.engines ?? {})];
    return [...new Set(names)].sort();
  }

  /** The durable engines that the node does not archive. */
  get excluded(): readonly string[] {
    return this.node?.excluded ?? [];
  }

  /** Returns undefined if the engine did not exist yet at that moment, or if the node had ceased to archive it. */
  stateAt(engine: string, moment: number): Promise<ArchivedState | undefined> {
    return withUsable(async () => {
      const all = moment === LATEST ? [await this.present(engine, true)] : this.historiesOf(engine);
      const found = await findingsAt(all, moment);
      if (found.every(([, { kind }]) => kind === 'unlogged')) return this.lastBackup(found, moment);
      const [files, position] = (await this.choose(found, moment)) ?? [];
      if (files === undefined || position === undefined) return undefined;
      return { records: await recordsAt(files, position), time: timeOf(position), isExact: true };
    }).catch(unreadable);
  }

  /** Yields the texts of the commits that have led to the present state, from about this time on, and the gaps. */
  async *textsSince(engine: string, since: number): AsyncGenerator<string[] | Gap, void> {
    try {
      const files = await this.present(engine, false);
      const finding = await withUsable(() => positionAt(files, LATEST));
      const position =
        this.node === undefined ? 'position' in finding && finding.position : this.tipOf(files);
      if (!position) throw new RangeError(`the archive has no log of ${engine}, which may have no tables`);
      yield* textsSince(files, position, since);
    } catch (error) {
      unreadable(error);
    }
  }

  private historiesOf(engine: string): HistoryFiles[] {
    const histories = this.histories.filter((files) => files.engine === engine);
    if (histories.length > 0) return histories;
    const { node, engines } = this;
    if (node?.excluded.includes(engine))
      throw new RangeError(`${engine} is not archived, because of store.exclude`);
    const problem = node?.engines[engine]?.problem;
    const others = engines.length > 0 ? `only ${engines.join(', ')}` : 'nor any other';
    throw new RangeError(
      problem === undefined
        ? `the archive in ${this.folder} has no engine "${engine}", ${others}. Only durable engines are archived`
        : `the archive has nothing of ${engine}, because ${problem}`,
    );
  }

  /**
   * The history that the node runs, or else the only one.
   * @param takesMoment whether the operator can choose another history by its time
   */
  private async present(engine: string, takesMoment: boolean): Promise<HistoryFiles> {
    const all = this.historiesOf(engine);
    const { history, problem } = this.node?.engines[engine] ?? {};
    if (problem !== undefined) throw this.lagging(engine, problem);
    const own = all.find((files) => files.history === history);
    if (own === undefined && history !== undefined)
      throw new RangeError(`the archive has nothing of the present data of ${engine}`);
    if (own === undefined && all.length > 1) throw await this.severalHistories(all, takesMoment);
    return own ?? all[0]!;
  }

  /** The position up to which the node vouches for the history. */
  private tipOf({ engine, history }: HistoryFiles): string | undefined {
    const own = this.node?.engines[engine];
    if (own === undefined && this.node !== undefined)
      throw new RangeError(
        `this node no longer archives ${engine}. To read what it has, add --archive ${this.folder}`,
      );
    return own?.history === history ? own.position : undefined;
  }

  /** Returns the one history that has a state for the moment, and that state. */
  private async choose(
    found: readonly Found[],
    moment: number,
  ): Promise<readonly [HistoryFiles, string] | undefined> {
    const { engine } = found[0]![0];
    const latest = found.reduce((time, [, each]) => Math.max(time, each.kind === 'ended' ? each.time : 0), 0);
    if (
      moment !== LATEST &&
      moment > Math.max(Date.now(), latest) &&
      !found.some(([, { kind }]) => kind === 'held')
    )
      throw new RangeError(`${momentText(moment)} is in the future`);
    const held = await this.statesIn(found, moment);
    if (held.length > 1) {
      const overlapping = held.map(([files]) => files);
      throw await this.severalHistories(overlapping, false);
    }
    if (held.length === 1) return held[0];
    const findings = found.map(([, finding]) => finding);
    const unknown = findings.find((each) => each.kind === 'unknown');
    if (unknown !== undefined)
      throw new RangeError(`the state of ${engine} is unknown, because ${unknown.why}`);
    const next = Math.min(...findings.map((each) => (each.kind === 'later' ? each.time : Infinity)));
    if (latest === 0) {
      const isNew = ([{ history }, each]: Found): boolean =>
        (each.kind === 'later' && each.isFounding) || parseInt(history, 10) > moment;
      if (found.every(isNew)) return undefined;
      throw new RangeError(`the archive of ${engine} begins at ${momentText(next)}`);
    }
    if (next < Infinity)
      throw new RangeError(
        `the archive of ${engine} has a gap from ${momentText(latest)} to ${momentText(next)}`,
      );
    if (this.isRetired(engine)) return undefined;
    const problem = this.node?.engines[engine]?.problem;
    const end = `the archive of ${engine} ends at ${momentText(latest)}`;
    if (problem !== undefined) throw new RangeError(`${end}, and ${problem}`);
    const all = this.historiesOf(engine);
    if (!(await this.isUnique(all, latest))) throw await this.severalHistories(all, false);
    const hasLatest = this.node === undefined && all.length === 1;
    const others = `, or "latest". For a backup of the other engines, move ${this.folder}/${engine} away`;
    throw new RangeError(`${end}. Give that time${hasLatest ? others : ''}`);
  }

  /** Returns the histories that have a state for the moment, with those states. */
  private async statesIn(found: readonly Found[], moment: number): Promise<[HistoryFiles, string][]> {
    const held: [HistoryFiles, string][] = [];
    for (const [files, finding] of found) {
      const lasts = finding.kind === 'ended' && (await this.lasts(files, finding, found, moment));
      if (finding.kind === 'held' || lasts) held.push([files, finding.position]);
    }
    return held;
  }

  /** A history that was restored also covers the time in which another one has stood in for it. */
  private async isUnique(all: readonly HistoryFiles[], moment: number): Promise<boolean> {
    return (await this.statesIn(await findingsAt(all, moment), moment)).length <= 1;
  }

  /** Whether the node has ceased to archive the engine. If it has only lost the data, the engine must not be omitted. */
  private isRetired(engine: string): boolean {
    const { node } = this;
    return (
      node !== undefined && !Object.hasOwn(node.engines, engine) && node.empty?.includes(engine) !== true
    );
  }

  /** Whether the last state of a history is known to have lasted until the moment. */
  private async lasts(
    files: HistoryFiles,
    { position, time }: Finding & { kind: 'ended' },
    found: readonly Found[],
    moment: number,
  ): Promise<boolean> {
    if (moment === time) return true;
    const own = this.node?.engines[files.engine];
    if (this.node !== undefined && own?.history === undefined) return false;
    if (own?.history === files.history) {
      if (moment === LATEST) await this.refuseAfterLoss(files);
      return own.problem === undefined && countOf(position) >= countOf(own.position ?? NO_POSITION);
    }
    if (moment === LATEST) return true;
    if (moment > time + MAX_SILENCE_MS) return false;
    const hasBegunSince = ([, each]: Found): boolean =>
      each.kind === 'ended' ? each.time > time : each.kind === 'held' || each.kind === 'unknown';
    if (found.some(hasBegunSince)) return false;
    // Between those notes, the logs of the other engines show that its nodes were still archiving.
    const until = Math.min(...found.map(([, each]) => (each.kind === 'later' ? each.time : Infinity)));
    for (const other of this.histories.filter(({ engine }) => engine !== files.engine)) {
      if (parseInt(other.history, 10) > moment) continue;
      let isAlive = false;
      await other.visit(({ lastTime }) => (isAlive ||= lastTime >= moment && lastTime < until));
      if (isAlive) return true;
    }
    return false;
  }

  /** A cluster that has begun without its data must not pass its state off as the latest one. */
  private async refuseAfterLoss(own: HistoryFiles): Promise<void> {
    const all = this.historiesOf(own.engine);
    // A single node without a quorum provider always calls its present history `1-0`.
    const foundingOf = ({ history }: HistoryFiles): number =>
      history === '1-0' ? Infinity : parseInt(history, 10);
    if (all.some((other) => foundingOf(other) < foundingOf(own)))
      throw await this.severalHistories(all, true);
  }

  /** An engine without a log has only the states of its backups. */
  private async lastBackup(found: readonly Found[], moment: number): Promise<ArchivedState | undefined> {
    const [[{ engine }]] = found as [Found];
    if (moment === LATEST && this.isRetired(engine)) return undefined;
    if (moment === LATEST && this.node !== undefined) await this.refuseAfterLoss(found[0]![0]);
    const all = await Promise.all(
      found.map(async ([files]) => (await files.bases()).map((base) => ({ files, base }))),
    );
    const backups = all.flat().sort((a, b) => a.base.time - b.base.time);
    const last = backups.findLast(({ base }) => base.time <= moment);
    if (last !== undefined && moment === LATEST && this.node?.empty?.includes(engine) === true)
      throw new RangeError(`the archive of ${engine} ends at ${momentText(last.base.time)}. Give that time`);
    if (last !== undefined)
      return { records: await last.files.records(last.base), time: last.base.time, isExact: false };
    if (found.every(([{ history }]) => parseInt(history, 10) > moment)) return undefined;
    const first = backups[0] && `its first one is from ${momentText(backups[0].base.time)}`;
    throw new RangeError(`the archive of ${engine} has only backups, and ${first ?? 'none is usable'}`);
  }

  private lagging(engine: string, problem: string): RangeError {
    return new RangeError(
      `the archive may lack the latest writes of ${engine}, because ${problem}. To read what it has, add --archive ${this.folder}`,
    );
  }

  /** @param canGiveTime false if no time would help, whichever history it belongs to */
  private async severalHistories(all: readonly HistoryFiles[], canGiveTime: boolean): Promise<RangeError> {
    const ends: string[] = [];
    for (const files of all) {
      const finding = await withUsable(() => positionAt(files, LATEST));
      const time = finding.kind === 'ended' ? finding.time : (await files.bases()).at(-1)?.time;
      canGiveTime &&= time === undefined || (await withUsable(() => this.isUnique(all, time)));
      ends.push(`${files.history} ${time === undefined ? 'is empty' : `ends at ${momentText(time)}`}`);
    }
    const { engine } = all[0]!;
    const advice = canGiveTime ? 'Give the time at which the right one ends, or move' : 'Move';
    return new RangeError(
      `${engine} has begun again without its data, so the archive has several histories of it: ${ends.join(', and ')}. ${advice} the others out of ${this.folder}/${engine}`,
    );
  }
}

async function findingsAt(all: readonly HistoryFiles[], moment: number): Promise<Found[]> {
  const found: Found[] = [];
  for (const files of all) found.push([files, await positionAt(files, moment)]);
  return found;
}

async function historiesIn(folder: string, remark: (text: string) => void): Promise<HistoryFiles[]> {
  const folders = await foldersIn(folder).catch(unreadable);
  const firsts = new Map(folders.map((each) => [`${each.engine}/${each.history}`, each]));
  return Array.from(firsts.values(), ({ engine, history }) => {
    const paths = folders
      .filter((each) => each.engine === engine && each.history === history)
      .map(({ path }) => path);
    return new HistoryFiles(engine, history, paths, remark);
  });
}

function unreadable(error: unknown): never {
  if (!(error instanceof Error && 'syscall' in error)) throw error;
  const isDenied = (error as NodeJS.ErrnoException).code === 'EACCES';
  const hint = isDenied ? '. Only root and the user of the node can read it' : '';
  throw new RangeError(`cannot read the archive (${error.message})${hint}`, { cause: error });
}
