import { attempt, CoterieError, type ConfigurationFault } from '@coterie/sdk';
import '../errors.js';
import { GRACE_MS } from '../singleton/timing.js';
import { defaultTerms, type SupervisionTerms, type Terms } from '../supervision/terms.js';
import { SYSTEM_PATH } from './search-path.js';
import { StartOrder } from './start-order.js';

/** One `process` subsection of the `sam` section. config.schema.json describes its settings. */
export interface ProcessSection {
  readonly name: string;
  readonly command: string;
  readonly user?: string;
  readonly environment?: readonly string[];
  readonly policy: Terms['policy'];
  readonly requires_quorum: boolean;
  readonly health_check: 'exit' | 'pipe';
  readonly health_interval: number;
  readonly warn_signal: string;
  readonly kill_timeout: number;
  readonly worker_delay?: number;
  readonly backoff: number;
  readonly backoff_max: number;
  readonly max_restarts?: number;
  readonly retry_after?: number;
  readonly on_daemon_stop: 'stop' | 'keep';
  readonly directory?: string;
  readonly login?: boolean;
  readonly output?: 'log' | 'inherit';
  readonly health_command?: string;
  readonly after?: readonly string[];
  readonly singleton?: boolean;
}

export interface SamSection {
  readonly process?: readonly ProcessSection[];
}

/** @param path the search path for commands. A program's `environment` setting can override it. */
export function termsOf(section: ProcessSection, path = SYSTEM_PATH): SupervisionTerms {
  const environment = (section.environment ?? []).map((setting): [string, string] => {
    const equals = setting.indexOf('=');
    return [setting.slice(0, equals), setting.slice(equals + 1)];
  });
  return {
    command: ['/bin/sh', '-c', section.command],
    user: section.user,
    environment: { PATH: path, ...Object.fromEntries(environment) },
    directory: section.directory,
    login: section.login ?? false,
    capturesOutput: section.output !== 'inherit',
    policy: section.policy,
    requiresQuorum: section.requires_quorum || section.singleton === true,
    lockGrace: section.singleton ? GRACE_MS : undefined,
    health: section.health_check,
    hasHealthCommand: section.health_command !== undefined,
    interval: section.health_check === 'pipe' ? section.health_interval : 0,
    warnSignal: section.warn_signal,
    killTimeout: section.kill_timeout,
    workerDelay: section.worker_delay,
    backoff: section.backoff,
    backoffMax: section.backoff_max,
    maxRestarts: section.max_restarts ?? defaultTerms.maxRestarts,
  };
}

/** Returns a placeholder section for an inherited process that only needs to be stopped. */
export function unknownSection(name: string): ProcessSection {
  return {
    name,
    command: '',
    policy: 'quit',
    requires_quorum: false,
    health_check: 'exit',
    health_interval: 0,
    warn_signal: defaultTerms.warnSignal,
    kill_timeout: defaultTerms.killTimeout,
    backoff: defaultTerms.backoff,
    backoff_max: defaultTerms.backoffMax,
    on_daemon_stop: 'stop',
  };
}

/**
 * Returns a key that is equal for two sections if they start the same process. The settings that the key omits affect
 * only how the process is supervised.
 */
export function processKey(section: ProcessSection): string {
  const { command, user, environment, directory, login, capturesOutput, health, interval } = termsOf(section);
  const variables = Object.entries(environment)
    .map((pair) => pair.join('='))
    .sort();
  return JSON.stringify([command, user, variables, directory, login, capturesOutput, health, interval]);
}

export function sameProcess(a: ProcessSection, b: ProcessSection): boolean {
  return processKey(a) === processKey(b);
}

/**
 * Returns whether a process that an earlier daemon started with the `stored` section may keep running under the current
 * `section`.
 */
export function continues(stored: string, section: ProcessSection): boolean {
  try {
    const before = JSON.parse(stored) as ProcessSection;
    const kept = before.on_daemon_stop === 'keep' || section.on_daemon_stop === 'keep';
    const leased = termsOf(before).requiresQuorum || section.requires_quorum;
    return kept && !leased && sameProcess(before, section);
  } catch {
    // The stored section is empty because the program was removed from the configuration, or the file is damaged.
    return false;
  }
}

/** Returns the variables of a section that an earlier daemon has stored, or undefined if they are unknown. */
export function storedEnvironment(stored: string): readonly string[] | undefined {
  return attempt(() => ((JSON.parse(stored) as ProcessSection).environment ?? []).map(String));
}

/** `problem` returns the reason why this node cannot run singletons, or undefined if it can. */
type SingletonSupport = { problem(): string | undefined };

/** Finds the configuration errors that the JSON schema cannot detect. */
export function faultsIn(
  { process = [] }: SamSection,
  singletons: SingletonSupport,
): readonly ConfigurationFault[] {
  const first = new Map(process.map(({ name }, i) => [name, i] as const).reverse());
  const ordered = new Set(new StartOrder(process).names);
  return process.flatMap((section, i) => {
    const { name, singleton, after = [] } = section;
    const faults: ConfigurationFault[] = [];
    const fault = (code: ConfigurationFault['code'], setting: string, message: string): void =>
      void faults.push({ code, message, setting: `sam.process.${i}.${setting}` });
    const conflict = (setting: string, what: string): void =>
      fault('COTERIE_E_SAM_CONFLICT', setting, `${what}, which are mutually exclusive`);
    const disorder = (what: string): void =>
      fault('COTERIE_E_SAM_ORDER', 'after', `${name} comes after ${what}`);
    const pipe = section.health_check === 'pipe';
    if (first.get(name) !== i) conflict('name', `two sections sam.process have the name ${name}`);
    if (section.on_daemon_stop === 'keep') {
      // A program that outlives the daemon cannot rely on quorum, a lock or its pipe, which all end with the daemon.
      const kept = `${name} has on_daemon_stop: keep and`;
      if (section.requires_quorum) conflict('requires_quorum', `${kept} requires_quorum: yes`);
      if (singleton) conflict('singleton', `${kept} singleton: yes`);
      if (pipe) conflict('health_check', `${kept} health_check: pipe`);
    }
    if (pipe && section.health_command !== undefined)
      conflict('health_command', `${name} has health_command and health_check: pipe`);
    for (const other of after) {
      if (!first.has(other)) disorder(`${other}, which is not configured`);
      else if (process[first.get(other)!]!.singleton)
        disorder(`the singleton ${other}, which may run on another node`);
    }
    if (!ordered.has(name)) disorder('a cycle of programs that wait for each other');
    const problem = singleton ? singletons.problem() : undefined;
    if (problem !== undefined)
      fault('COTERIE_E_SAM_SINGLETON', 'singleton', `${name} has singleton: yes, but ${problem}`);
    return faults;
  });
}

/**
 * Returns the `process` sections, keyed by name.
 * @throws CoterieError describing the first fault, if the sections contain any
 */
export function byName(
  section: SamSection,
  singletons: SingletonSupport,
): ReadonlyMap<string, ProcessSection> {
  const [fault] = faultsIn(section, singletons);
  if (fault !== undefined) throw new CoterieError(fault.code, fault.message);
  return new Map((section.process ?? []).map((each) => [each.name, each]));
}
