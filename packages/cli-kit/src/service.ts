import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { SYSTEM_RUN_DIR } from '@coterie/sdk/client';
import { confSections, confValue, parseConf } from '@coterie/sdk/host';
import { attempt } from '@coterie/sdk/internal';

/** The systemd unit and the file locations of the daemon that is installed as a system service. */
export interface Service {
  /** The name of the systemd unit that runs the daemon. */
  readonly unit: string;
  /** The path of the daemon's corosync.conf. */
  readonly configuration: string;
  readonly stateDir: string;
  readonly runDir: string;
}

/**
 * The interface through which {@link machineService} inspects the machine. `read` returns undefined if the file does
 * not exist, and `show` returns undefined if systemd is not running.
 */
export interface ServiceHost {
  read(path: string): string | undefined;
  /** Returns the output of `systemctl show` for a unit. */
  show(unit: string): string | undefined;
}

interface Declared {
  readonly service: Service;
  readonly active: boolean;
}

/**
 * In the order of precedence: with the package coterie-corosync, the package coterie and its sample are installed too.
 */
const UNITS = [
  { name: 'corosync.service', file: 'corosync.service.d/coterie.conf' },
  { name: 'coterie.service', file: 'coterie.service' },
] as const;

/**
 * Finds the daemon that is installed as a system service, whether or not it is running. Returns undefined if there is
 * none.
 */
export function machineService(host: ServiceHost = thisHost): Service | undefined {
  const declared = UNITS.flatMap(({ name, file }) => {
    const text =
      host.show(name) ??
      host.read(join('/etc/systemd/system', file)) ??
      host.read(join('/usr/lib/systemd/system', file));
    return text === undefined ? [] : declaredBy(name, text, host);
  });
  const [first] = [...declared.filter(({ active }) => active), ...leftInPlace(host), ...declared];
  return first?.service;
}

/** @param text `Key=value` lines, from systemctl or from a unit file */
function declaredBy(unit: string, text: string, host: ServiceHost): Declared[] {
  const setting = (key: string): string =>
    [...text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].at(-1)?.[1] ?? '';
  const start = setting('ExecStart');
  const words = (/argv\[\]=(.*?) ;/.exec(start)?.[1] ?? start).split(/\s+/);
  const program = words.findIndex((word) => /(^|\/)coteried(\.js)?$/.test(word));
  if (program < 0) return [];
  const { values } = parseArgs({
    args: words.slice(program + 1),
    strict: false,
    options: {
      config: { type: 'string', short: 'c' },
      'state-dir': { type: 'string' },
      'run-dir': { type: 'string' },
    },
  });
  // systemctl marks a folder that may be missing with "!".
  const folder = setting('WorkingDirectory').replace(/^[!-]/, '');
  const path = (given: unknown): string | undefined =>
    typeof given === 'string' ? resolve('/', folder, given) : undefined;
  const configuration = path(values['config']) ?? '/etc/corosync/corosync.conf';
  // A file with errors, which may be why the daemon is down, still names its state folder.
  const { root } = parseConf({ text: host.read(configuration) ?? '' });
  const named = confValue(confSections(root, 'system'), 'state_dir') || undefined;
  const [ofUnit] = setting('StateDirectory').split(' ');
  const stateDir = path(values['state-dir']) ?? path(named) ?? join('/var/lib', ofUnit || 'coterie');
  const ofEnvironment = /(?:^|\s)COTERIE_RUN_DIR=(\S+)/.exec(setting('Environment'))?.[1];
  const runDir = path(values['run-dir']) ?? path(ofEnvironment) ?? SYSTEM_RUN_DIR;
  const active = /^(active|activating|reloading)$/.test(setting('ActiveState'));
  return [{ service: { unit, configuration, stateDir, runDir }, active }];
}

/** When coterie-corosync is removed, corosync.service runs Coterie until its next restart, but no longer says so. */
function leftInPlace(host: ServiceHost): Declared[] {
  const pid = Number(host.read(join(SYSTEM_RUN_DIR, 'coteried.pid')));
  if (!host.read(`/proc/${pid}/cgroup`)?.includes('/corosync.service\n')) return [];
  return declaredBy('corosync.service', 'ExecStart=coteried\nStateDirectory=corosync', host);
}

const thisHost: ServiceHost = {
  read: (path) => attempt(() => readFileSync(path, 'utf8')),
  show(unit) {
    if (!existsSync('/run/systemd/system')) return undefined;
    const properties = '--property=ActiveState,Environment,ExecStart,StateDirectory,WorkingDirectory';
    const options = { encoding: 'utf8', stdio: 'pipe', timeout: 5000 } as const;
    return attempt(() => execFileSync('systemctl', ['show', properties, unit], options));
  },
};
