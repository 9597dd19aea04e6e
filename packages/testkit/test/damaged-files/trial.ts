import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Executive, loadPlugins, readPlugins, type LoadedPlugin } from '@coterie/core';
import {
  formatProblem,
  loadConfiguration,
  type Configuration,
  type Loaded,
  type SectionSchema,
} from '@coterie/config';
import { StoredRingId } from '@coterie/platform';
import { coreSchemas, rehearse, textOf } from '@coterie/core/internal';
import type { Logger } from '@coterie/sdk';
import { Prng, SimulatedPrograms } from '@coterie/testkit';
import { EventQueue, SimulatedProcess } from '@coterie/testkit/simulation';
import { SimulatedDisk } from '../../dist/simulation/disk.js';
import { addresses, hosts, LonelyMachine } from './machine.js';
import { transportsOn } from './transports.js';

const ROOT = join(import.meta.dirname, '../../../..');
/** A node that is alone has its ring after so many events, unless its timers are extraordinary. */
const PATIENCE = 1000;
/** Transports that need hardware. */
const ABSENT = ['iba'];

const silence = (): void => undefined;
const log: Logger = {
  error: silence,
  warn: silence,
  info: silence,
  debug: silence,
  trace: silence,
  enabled: () => false,
};

/** Gives files to `coteried -t` and to a start of the daemon, with the plugins of this repository. */
export class Trials {
  private constructor(
    private readonly plugins: readonly LoadedPlugin[],
    readonly schemas: ReadonlyMap<string, SectionSchema>,
    private readonly transports: readonly string[],
  ) {}

  static async prepare(): Promise<Trials> {
    const plan = readPlugins({ project: ROOT });
    const { plugins } = await loadPlugins(plan.order, {
      importModule: (path) => import(pathToFileURL(path).href),
      // These imports have no time limit.
      timers: { timer: () => ({ start: silence, stop: silence, running: false }) },
      clock: { now: () => 0, wall: () => 0 },
    });
    const schemas = new Map(coreSchemas);
    for (const { manifest, schema } of plan.found) {
      if (schema !== undefined) schemas.set(manifest.name, schema);
    }
    const transports = plan.found.flatMap(({ manifest }) => manifest.transports);
    return new Trials(
      plugins,
      schemas,
      transports.filter((name) => !ABSENT.includes(name)),
    );
  }

  /** Returns the problems that `coteried -t` reports. Without any it says "no errors". */
  async test(file: Buffer): Promise<readonly string[]> {
    const { configuration, problems } = this.read(file, true);
    if (configuration === undefined) return problems.map(formatProblem);
    try {
      return (await rehearse(configuration, this.plugins)).map(formatProblem);
    } catch (error) {
      return [String(error)];
    }
  }

  /** Starts a daemon with the file. Returns the reason if it ends by itself, and undefined if it runs. */
  async start(file: Buffer): Promise<string | undefined> {
    const { configuration, problems } = this.read(file, false);
    if (configuration === undefined) return problems.map(formatProblem).join('\n');
    const events = new EventQueue();
    const process = new SimulatedProcess(events, 0);
    let failure: string | undefined;
    let ready = false;
    const failed = (error: unknown): void => void (failure ??= String(error));
    try {
      const executive = this.executive(configuration, process, events);
      failure = executive.check()[0]?.message;
      // The start needs no time: the only timers limit how long it may take.
      if (failure === undefined) await executive.start();
      void executive.ended.then(({ reason }) => failed(reason));
      void executive.ready.then(() => (ready = true));
      for (let left = PATIENCE; left > 0 && failure === undefined && !ready; left--) {
        // Promises of the engines continue now and then.
        if (!events.step() || left % 16 === 0) await new Promise(setImmediate);
      }
      executive.abandon();
    } catch (error) {
      failed(error);
    }
    process.kill();
    return failure;
  }

  private read(file: Buffer, strict: boolean): Loaded {
    return loadConfiguration({
      file: 'corosync.conf',
      ...textOf(file),
      strict,
      host: {
        hostname: 'here',
        addresses,
        resolved: hosts,
        users: new Map([['daemon', 1]]),
        groups: new Map([['daemon', 1]]),
      },
      pluginSchemas: this.schemas,
      transports: this.transports,
    });
  }

  private executive(configuration: Configuration, process: SimulatedProcess, events: EventQueue): Executive {
    const disk = new SimulatedDisk(1, new Prng(1));
    const machine = new LonelyMachine(process);
    // The transports use a machine without a network, and no program can connect.
    const plugins = this.plugins.map((loaded) => {
      const transports = transportsOn(machine, Object.keys(loaded.plugin.transports));
      return { ...loaded, plugin: { ...loaded.plugin, transports, frontEnds: [] } };
    });
    return new Executive(configuration, plugins, {
      clock: process,
      timers: process,
      random: new Prng(1),
      storage: disk,
      logs: () => log,
      uid: 0,
      ringIds: new StoredRingId(disk, 1, log),
      processes: new SimulatedPrograms(events, 1).of(process),
      listener: undefined,
    });
  }
}
