import { CoterieError, type ConfigurationFault } from '@coterie/sdk';
import { defaultTerms, type Terms } from './supervision/terms.js';

/** A section `process` of the section `sam`, see config.schema.json. */
export interface ProcessSection {
  readonly name: string;
  readonly command: string;
  readonly user?: string;
  readonly environment?: readonly string[];
  readonly policy: 'quit' | 'restart';
  readonly requires_quorum: boolean;
  readonly health_check: 'exit' | 'pipe';
  readonly health_interval: number;
  readonly warn_signal: string;
  readonly kill_timeout: number;
  readonly backoff: number;
  readonly backoff_max: number;
  readonly max_restarts?: number;
  readonly on_daemon_stop: 'stop' | 'keep';
}

export interface SamSection {
  readonly process?: readonly ProcessSection[];
}

/** The folders in which programs are searched, unless their environment has a PATH. */
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export function termsOf(section: ProcessSection): Terms {
  const environment = (section.environment ?? []).map((setting): [string, string] => {
    const equals = setting.indexOf('=');
    return [setting.slice(0, equals), setting.slice(equals + 1)];
  });
  return {
    command: ['/bin/sh', '-c', section.command],
    user: section.user,
    environment: { PATH, ...Object.fromEntries(environment) },
    policy: section.policy,
    requiresQuorum: section.requires_quorum,
    health: section.health_check,
    interval: section.health_check === 'pipe' ? section.health_interval : 0,
    warnSignal: section.warn_signal,
    killTimeout: section.kill_timeout,
    backoff: section.backoff,
    backoffMax: section.backoff_max,
    maxRestarts: section.max_restarts ?? defaultTerms.maxRestarts,
  };
}

/** Finds conflicts that the schema cannot express. */
export function conflictsIn({ process = [] }: SamSection): readonly ConfigurationFault[] {
  return process.flatMap((section, i) => {
    const { name, on_daemon_stop: onStop, requires_quorum: needsQuorum, health_check: health } = section;
    const fault = (setting: string, what: string): ConfigurationFault => ({
      code: 'COTERIE_E_SAM_CONFLICT',
      message: `${what}, which are mutually exclusive`,
      setting: `sam.process.${i}.${setting}`,
    });
    const faults: ConfigurationFault[] = [];
    if (process.findIndex((each) => each.name === name) < i)
      faults.push(fault('name', `two sections sam.process have the name ${name}`));
    if (onStop !== 'keep') return faults;
    // Without the ring, quorum is not known. And the channel to a program ends with the daemon.
    if (needsQuorum)
      faults.push(fault('requires_quorum', `${name} has on_daemon_stop: keep and requires_quorum: yes`));
    if (health === 'pipe')
      faults.push(fault('health_check', `${name} has on_daemon_stop: keep and health_check: pipe`));
    return faults;
  });
}

/**
 * Returns the sections by name.
 * @throws CoterieError COTERIE_E_SAM_CONFLICT
 */
export function byName(section: SamSection): ReadonlyMap<string, ProcessSection> {
  const [conflict] = conflictsIn(section);
  if (conflict !== undefined) throw new CoterieError(conflict.code, conflict.message);
  return new Map((section.process ?? []).map((each) => [each.name, each]));
}
