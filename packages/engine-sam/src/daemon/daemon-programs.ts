import type { Timer } from '@coterie/sdk';
import { byName, continues, unknownSection, type ProcessSection, type SamSection } from './configured.js';
import { Program, type Ports, type Siblings } from './program.js';
import { Renames } from './renames.js';
import { StartOrder } from './start-order.js';
import type { Survivor, Survivors } from './survivors.js';

/** Manages the programs that are listed in the `sam` section, which the daemon supervises itself. */
export class DaemonPrograms implements Siblings {
  private readonly programs = new Map<string, Program>();
  /** The programs that have been removed from the configuration, but have not ended yet. */
  private readonly dismissed = new Set<Program>();
  /** For each name, a promise that resolves when the most recently removed program of that name has ended. */
  private readonly endings = new Map<string, Promise<void>>();
  private readonly renames = new Renames();
  private readonly saver: Timer;
  private order = new StartOrder([]);
  private stopping = false;
  private quiesced: Promise<unknown> | undefined;
  /** The state that was last written to {@link survivors}. */
  private remembered = '';

  constructor(
    private readonly ports: Ports,
    private readonly survivors: Survivors,
  ) {
    this.saver = ports.timers.timer(() => this.remember());
  }

  /** Adopts or stops the programs that an earlier daemon left running, and starts the other configured programs. */
  begin(configured: SamSection): void {
    const sections = this.sectionsOf(configured);
    for (const survivor of this.survivors.read()) this.inherit(survivor, sections.get(survivor.name));
    this.apply(sections);
  }

  /** Applies a changed configuration. */
  reload(configured: SamSection): void {
    if (!this.stopping) this.apply(this.sectionsOf(configured));
  }

  find(name: string): Program | undefined {
    return this.programs.get(name);
  }

  /** Returns the configured programs, or an empty list once the daemon has begun to stop. */
  active(): Program[] {
    return this.stopping ? [] : [...this.programs.values()];
  }

  quorumChanged(): void {
    for (const { supervision } of this.all()) supervision.quorumChanged();
  }

  extendLeases(): void {
    for (const { supervision, section } of this.all()) if (!section.singleton) supervision.extendLease();
  }

  resume(): void {
    for (const program of this.programs.values()) program.resume();
  }

  isReady(name: string): boolean {
    return this.programs.get(name)?.ready ?? false;
  }

  readinessChanged(name: string): void {
    for (const dependent of this.order.dependentsOf(name)) this.programs.get(dependent)?.resume();
  }

  processChanged(): void {
    // Writing the list takes longer the more programs there are. Delaying the write by one millisecond per program
    // keeps the share of time spent on it constant.
    if (!this.saver.running) this.saver.start(this.programs.size + this.dismissed.size);
  }

  get requireQuorum(): boolean {
    return this.all().some((program) => program.requiresQuorum);
  }

  /** Stops the programs that require quorum, in reverse start order, and keeps them stopped until `signal` aborts. */
  suspend(signal: AbortSignal): Promise<unknown> {
    if (this.quiesced !== undefined) return this.quiesced;
    signal.addEventListener('abort', () => this.quorumChanged());
    const stops = this.order.inReverse(async (name) => await this.programs.get(name)?.suspend(signal));
    return Promise.all([...stops.values(), ...this.endings.values()]);
  }

  /**
   * Stops all programs, except the programs that are configured to outlive the daemon. Resolves when they have ended.
   */
  async quiesce(): Promise<void> {
    this.stopping = true;
    for (const program of this.programs.values()) program.retire();
    const stops = this.order.inReverse(async (name) => {
      const program = this.programs.get(name)!;
      if (program.section.on_daemon_stop === 'stop') await program.stop();
      // Wait until the process id is known, because the next daemon needs it to find the process.
      else await new Promise<void>((resolve) => program.supervision.whenSteady(resolve));
    });
    this.quiesced = Promise.all([...stops.values(), ...this.endings.values()]);
    await this.quiesced;
  }

  /**
   * Kills the programs that must not outlive the daemon. Resolves when the remaining programs have been recorded on
   * disk, where the next daemon finds them.
   */
  end(): Promise<void> {
    for (const program of this.all()) {
      program.retire();
      if (program.section.on_daemon_stop === 'stop' || this.dismissed.has(program))
        program.supervision.kill();
    }
    if (this.remembered !== '' || this.all().length > 0) this.remember();
    return this.survivors.written;
  }

  dump(): unknown {
    return [...this.programs].map(([name, { supervision }]) => {
      const { phase, reason, instance, restarts, process } = supervision;
      return { name, phase, reason, instance, restarts, pid: process?.pid };
    });
  }

  private all(): Program[] {
    return [...this.programs.values(), ...this.dismissed];
  }

  private sectionsOf(configured: SamSection): ReadonlyMap<string, ProcessSection> {
    const { singletons, processes, log } = this.ports;
    const sections = byName(configured, singletons);
    const problem = sections.size > 0 && this.programs.size === 0 ? processes.keeperProblem?.() : undefined;
    if (problem !== undefined) {
      const loss =
        'supervised programs get no supplementary groups, can leave processes behind, and their output is not logged';
      log.warn(`COTERIE_W_NATIVE_PART: ${loss}, because ${problem}`);
    }
    return sections;
  }

  private apply(sections: ReadonlyMap<string, ProcessSection>): void {
    const removed = new Map(
      [...this.programs].filter(
        ([name, { section }]) => !sections.has(name) || !sections.get(name)!.singleton !== !section.singleton,
      ),
    );
    const stopped = new Set([...removed.keys()].filter((name) => removed.get(name)!.stopped));
    for (const program of removed.values()) program.retire();
    const stops = this.order.inReverse(async (name) => await removed.get(name)?.close());
    for (const [name, program] of removed) this.dismiss(program, stops.get(name)!);
    this.order = new StartOrder([...sections.values()]);
    for (const name of this.order.names) {
      const section = sections.get(name)!;
      const program = this.programs.get(name) ?? this.create(section);
      this.programs.set(name, program);
      program.stopped ||= stopped.has(name);
      program.update(section);
      program.begin();
    }
  }

  private create(section: ProcessSection): Program {
    const program = new Program(section, this.ports, this, this.endings.get(section.name));
    program.renamedFrom = this.renames.added(section, () => program.resume());
    return program;
  }

  private inherit(survivor: Survivor, section: ProcessSection | undefined): void {
    const { name, pid } = survivor;
    const { log } = this.ports;
    // This daemon does not hold the lock of an inherited singleton, so that process must be stopped.
    const usable = section?.singleton ? undefined : section;
    const program = new Program(usable ?? unknownSection(name), this.ports, this);
    if (!program.adopt(survivor)) return;
    if (usable === undefined) {
      if (section === undefined)
        log.warn(`process ${pid} (${name}) of an earlier daemon is no longer configured, so it is ended`);
      return this.dismiss(program, program.close());
    }
    this.programs.set(name, program);
    if (continues(survivor.section, usable))
      log.info(`process ${pid} (${name}) of an earlier daemon still runs, and is supervised again`);
    else program.supervision.restart('an earlier daemon has started it');
  }

  private dismiss(program: Program, closed: Promise<void>): void {
    const { name } = program.section;
    this.programs.delete(name);
    this.dismissed.add(program);
    const ending: Promise<void> = closed.then(() => {
      this.dismissed.delete(program);
      if (this.endings.get(name) === ending) this.endings.delete(name);
      if (!this.programs.has(name)) this.ports.ledger.forget(name);
    });
    this.endings.set(name, ending);
    const endedEverywhere = closed.then(() =>
      program.section.singleton && !this.programs.has(name)
        ? this.ports.singletons.whenAbandoned(name)
        : undefined,
    );
    this.renames.removed(program.section, endedEverywhere);
  }

  private remember(): void {
    const running = this.all().flatMap((program): Survivor[] => {
      const { process, instance } = program.supervision;
      if (process === undefined) return [];
      const { pid, birth, keeper } = process;
      // An empty section matches no configuration, so the next daemon will stop the process.
      const section = this.dismissed.has(program) ? '' : JSON.stringify(program.section);
      return [{ name: program.section.name, pid, birth, instance, section, keeper }];
    });
    const text = JSON.stringify(running);
    if (text !== this.remembered) this.survivors.write(running);
    this.remembered = text;
  }
}
