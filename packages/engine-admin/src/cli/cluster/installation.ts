import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '@coterie/sdk';
import { CONF, KEY, textIn } from './node-files.js';
import { refusal } from './refusal.js';

/** The configuration, the key and the unit of a daemon. */
export interface Installation {
  readonly conf: string;
  /** Where a new key goes. */
  readonly key: string;
  /** The name of the systemd unit; undefined if a project has none. */
  readonly unit: string | undefined;
  /** The folder of a daemon's project, which contains all three files. */
  readonly project?: string;
  /** The state folder, if the unit chooses it. */
  readonly stateDir?: string;
}

/** That of the system package, and of every installation that is not a daemon's project. */
export const MACHINE: Installation = { conf: CONF, key: KEY, unit: 'coterie.service' };

/**
 * Returns the daemon's project in which the command is installed, or else {@link MACHINE}.
 * @param cli the folder of the package of the command `coterie`
 */
export function installationOf(cli: string, folder: string = process.cwd()): Installation {
  const root = /^(.*?)\/node_modules\//.exec(cli)?.[1];
  const near = projectAt(folder);
  // In a workspace, the command is installed in the root, and only the current folder tells the project.
  const project = [near, root].find((each) => each !== undefined && isDaemon(each));
  if (project === undefined) return MACHINE;
  // Anybody can put a project into /tmp, and root may run the system's command there.
  if (root === undefined || !`${project}/`.startsWith(`${root}/`))
    throw refusal(
      `${project} is the project of a daemon, but this command belongs to another installation (${cli}). For that daemon, run "npx coterie cluster" in its folder. Otherwise, run the command in another folder`,
    );
  return {
    conf: join(project, 'corosync.conf'),
    key: join(project, 'authkey'),
    unit: unitIn(project),
    project,
  };
}

/**
 * Refuses a unit that would start another folder. A project that was copied still names its first folder.
 * @param workingDirectory the unit's setting
 */
export function mustRunProject({ project, unit }: Installation, workingDirectory: string): void {
  if (attempt(() => realpathSync(workingDirectory)) !== project)
    throw refusal(
      `the WorkingDirectory of ${unit} is "${workingDirectory}", not ${project}. Correct it, or rename the project's unit file if the machine has another unit of that name`,
    );
}

/** Returns the WorkingDirectory of the project's unit file. */
export function workingDirectoryIn({ project, unit }: Installation): string {
  const settings = [...textIn(join(project!, unit!))!.matchAll(/^\s*WorkingDirectory\s*=(.*)$/gm)];
  return settings.at(-1)?.[1]!.trim().replaceAll('%%', '%') ?? '';
}

function projectAt(folder: string): string {
  return existsSync(join(folder, 'package.json')) || folder === '/' ? folder : projectAt(dirname(folder));
}

function isDaemon(folder: string): boolean {
  if (!existsSync(join(folder, 'corosync.conf'))) return false;
  const json = attempt(() => JSON.parse(textIn(join(folder, 'package.json'))!) as { dependencies?: object });
  return '@coterie/core' in Object(json?.dependencies);
}

function unitIn(project: string): string | undefined {
  const units = readdirSync(project).filter(
    (name) =>
      name.endsWith('.service') && /^\s*ExecStart\s*=.*\bcoteried\b/m.test(textIn(join(project, name)) ?? ''),
  );
  if (units.length > 1)
    throw refusal(`${project} has several units that run the daemon (${units.join(', ')}): keep one`);
  return units[0];
}
