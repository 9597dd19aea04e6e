import { dirname, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Place } from '@coterie/config';
import { CoterieError } from '@coterie/contract';
import { defaultRunDir } from '@coterie/contract/client';
import { projectOf } from './project.js';

export const USAGE = `Usage: coteried [options]

  -f, --foreground       stay in the foreground
  -c, --config FILE      configuration file (default /etc/corosync/corosync.conf)
  -t, --test             check the configuration and the plugins, and exit
      --node ID|NAME     run as this node of the nodelist, if the host does not identify it
      --run-dir DIR      folder for the client socket and the pid file
      --state-dir DIR    folder for the data that must survive a restart
      --trace FILE       append each ring event to FILE, as input for "coterie check"
      --project DIR      folder whose package.json lists the plugins
  -v, --version          print the version and exit
  -h, --help             print this help and exit`;

export interface CommandLine extends Place {
  readonly action: 'run' | 'test' | 'version' | 'help';
  readonly foreground: boolean;
  /** Whether another coteried has started this one in the background, and waits for its report. */
  readonly detached: boolean;
  readonly runDir: string;
  /** The value of `--state-dir`. If it is undefined, the configuration decides. */
  readonly stateDir: string | undefined;
  /** The file to which the ring's events are traced. */
  readonly trace: string | undefined;
}

/** @throws CoterieError COTERIE_E_USAGE, COTERIE_E_PROJECT */
export function parseCommandLine(args: readonly string[], program: string): CommandLine {
  const { values } = parse(args);
  if ('pnp' in process.versions && values.project === undefined && !values.help && !values.version) {
    throw new CoterieError(
      'COTERIE_E_PROJECT',
      `Plug'n'Play has no node_modules, where plugins have to be: set "nodeLinker: node-modules" in .yarnrc.yml, and run "yarn install"`,
    );
  }
  const project = values.project ?? projectOf(program, [dirname(values.config), '.']);
  if (project === undefined) {
    throw new CoterieError(
      'COTERIE_E_PROJECT',
      `there is no package.json in the folder of ${program} or above it: name the project with --project`,
    );
  }
  const action = values.help ? 'help' : values.version ? 'version' : values.test ? 'test' : 'run';
  return {
    action,
    foreground: values.foreground,
    detached: values.detached,
    config: resolve(values.config),
    project: resolve(project),
    node: values.node,
    runDir: resolve(values['run-dir'] ?? defaultRunDir()),
    stateDir: values['state-dir'] === undefined ? undefined : resolve(values['state-dir']),
    trace: values.trace === undefined ? undefined : resolve(values.trace),
  };
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      options: {
        foreground: { type: 'boolean', short: 'f', default: false },
        config: { type: 'string', short: 'c', default: '/etc/corosync/corosync.conf' },
        test: { type: 'boolean', short: 't', default: false },
        node: { type: 'string' },
        'run-dir': { type: 'string' },
        'state-dir': { type: 'string' },
        trace: { type: 'string' },
        project: { type: 'string' },
        version: { type: 'boolean', short: 'v', default: false },
        help: { type: 'boolean', short: 'h', default: false },
        detached: { type: 'boolean', default: false },
      },
    });
  } catch (cause) {
    throw new CoterieError('COTERIE_E_USAGE', (cause as Error).message, { cause });
  }
}
