import { arch, cpus, platform } from 'node:os';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { SocketTransportName } from '@coterie/testkit';
import { ringEvents, ringStates } from '@coterie/testkit/internal';
import { codeVersion, type CodeVersion } from './code-version.js';
import type { JobReport } from './job.js';
import { Ranges, type Range } from './ranges.js';
import { decodeResults } from './schemas.js';
import type { Script } from './script.js';
import { InputError } from './input-error.js';

/** A schedule that failed. */
export interface Failure {
  /** The seed or the name with which you can replay the schedule. */
  readonly name: string;
  readonly kind: 'violation' | 'crash' | 'hang';
  /** A description of the first violation, or of how the worker process crashed or hung. */
  readonly what: string;
  /** The schedule that failed, or the shortest failing schedule that was found. It is set only for random schedules. */
  readonly script?: Script;
}

/** The totals for all schedules of a campaign. */
export interface Figures {
  /**
   * `random` is the number of random schedules that have run, and `exhaustive` is the number of systematic schedules.
   */
  random: number;
  exhaustive: number;
  /** The number of events in all traces. */
  events: number;
  /** The number of packets that the simulated networks carried without losing them. */
  packets: number;
  /** The total virtual time that was simulated, in milliseconds. */
  simulated: number;
  /** The real time for which the campaign has run, in seconds. */
  seconds: number;
}

/** A machine that a campaign ran on. */
export interface Machine {
  readonly processor: string;
  readonly cores: number;
  readonly system: string;
  readonly node: string;
  /** The number of worker processes. */
  readonly workers: number;
}

/** The content of a campaign's results file. */
export interface ResultsData {
  readonly format: 1;
  readonly code: CodeVersion;
  /** The transport that the schedules used. It is omitted if packets were passed between the nodes without sockets. */
  readonly transport?: SocketTransportName;
  readonly machines: readonly Machine[];
  readonly figures: Readonly<Figures>;
  /**
   * `seeds` lists the seeds of the completed random schedules, and `exhaustive` lists the indices of the completed
   * systematic schedules.
   */
  readonly seeds: readonly Range[];
  readonly exhaustive: readonly Range[];
  /**
   * The number of schedules in which each event occurred in each state, keyed by state and then by event. Zeros are
   * omitted.
   */
  readonly coverage: Readonly<Record<string, Readonly<Record<string, number>>>>;
  readonly failures: readonly Failure[];
}

/** The results of a campaign. You can save them and use them later to resume an interrupted campaign. */
export class Results {
  readonly seeds: Ranges;
  readonly exhaustive: Ranges;
  readonly figures: Figures;
  readonly failures: Failure[];
  private readonly machines: Machine[];
  /** See {@link ResultsData.coverage}; by state, then by event. */
  private readonly coverage = new Float64Array(ringStates.length * ringEvents.length);

  constructor(
    readonly code: CodeVersion = codeVersion(),
    data?: ResultsData,
    readonly transport: SocketTransportName | undefined = data?.transport,
  ) {
    this.seeds = new Ranges(data?.seeds);
    this.exhaustive = new Ranges(data?.exhaustive);
    const none = { random: 0, exhaustive: 0, events: 0, packets: 0, simulated: 0, seconds: 0 };
    this.figures = { ...none, ...data?.figures };
    this.failures = [...(data?.failures ?? [])];
    this.machines = [...(data?.machines ?? [])];
    eachPair((state, event, at) => (this.coverage[at] = data?.coverage[state]?.[event] ?? 0));
  }

  /**
   * Reads saved results so that a campaign can resume, or returns empty results if the file does not exist.
   * @throws InputError if the file does not contain results, or if its results are for
   * different code or for a different transport
   */
  static open(file: string, transport?: SocketTransportName): Results {
    const code = codeVersion();
    if (!existsSync(file)) return new Results(code, undefined, transport);
    const decoded = decodeResults(readFileSync(file));
    if (!decoded.ok) throw new InputError(`${file}: ${decoded.reason}`);
    const data = decoded.value;
    if (data.code.hash !== code.hash)
      throw new InputError(
        `${file} holds results of other code: ${data.code.version} (${data.code.hash}), now it is ${code.version} (${code.hash})`,
      );
    if (data.transport !== transport)
      throw new InputError(
        `${file} holds results over ${data.transport ?? 'packets by themselves'}, not over ${transport ?? 'those'}`,
      );
    return new Results(code, data);
  }

  /**
   * Saves the results. An existing file is replaced only after the new file has been written completely.
   * @throws InputError if the file cannot be written
   */
  save(file: string): void {
    const next = `${file}.next`;
    try {
      writeFileSync(next, `${JSON.stringify(this, undefined, 1)}\n`, { flush: true });
      renameSync(next, file);
    } catch (error) {
      throw new InputError((error as Error).message);
    }
  }

  /** Adds the figures and the coverage of one schedule to the totals. */
  add({ events, packets, duration, met }: JobReport, of: 'random' | 'exhaustive'): void {
    const { figures, coverage } = this;
    figures[of]++;
    figures.events += events;
    figures.packets += packets;
    figures.simulated += duration;
    met.forEach((was, at) => (coverage[at]! += was));
  }

  /** Adds the current machine to the list of machines on which the campaign has run. */
  ranOn(workers: number): void {
    const [{ model } = { model: 'unknown' }, ...others] = cpus();
    const machine: Machine = {
      processor: model,
      cores: others.length + 1,
      workers,
      system: `${platform()} ${arch()}`,
      node: process.version,
    };
    const known = this.machines.some((each) => isDeepStrictEqual(each, machine));
    if (!known) this.machines.push(machine);
  }

  /** The number of combinations of ring state and event that occurred in at least one schedule. */
  get pairs(): number {
    return this.coverage.reduce((sum, count) => sum + (count > 0 ? 1 : 0), 0);
  }

  toJSON(): ResultsData {
    const { code, transport, machines, figures, seeds, exhaustive, failures } = this;
    const coverage: Record<string, Record<string, number>> = {};
    eachPair((state, event, at) => {
      const count = this.coverage[at]!;
      if (count > 0) (coverage[state] ??= {})[event] = count;
    });
    return {
      format: 1,
      code,
      ...(transport === undefined ? {} : { transport }),
      machines,
      figures,
      failures,
      coverage,
      seeds: seeds.toJSON(),
      exhaustive: exhaustive.toJSON(),
    };
  }
}

function eachPair(visit: (state: string, event: string, at: number) => void): void {
  ringStates.forEach((state, row) =>
    ringEvents.forEach((event, column) => visit(state, event, row * ringEvents.length + column)),
  );
}
