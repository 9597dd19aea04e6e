import { DaemonCommand, columns, paint, printable } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import { describeError } from '@coterie/sdk';
import { Flags } from '@oclif/core';
import { installedPlugins, type InstalledProblem } from '../plugins/installed.js';
import { planOf, pluginProject, projectFlag } from '../plugins/project.js';
import { plugins, type PluginStatus } from '../status/snapshot.js';

const HEAD = [
  'name',
  'kind',
  'version',
  'package',
  'provides',
  'requires',
  'protocol',
  'section',
  'import',
  'folder',
];

interface Shown {
  /** In the order in which they start. */
  readonly plugins: readonly PluginStatus[];
  /** Only with --installed: a daemon that refuses a plugin does not run. */
  readonly problems: readonly InstalledProblem[];
}

export default class Plugins extends DaemonCommand {
  static override summary = 'Show the plugins that the daemon runs, or those that are installed';
  static override description =
    'With --installed, the command shows the plugins of the project at or above the current folder in start order, with their problems and what to do. It does not run them. Exit code 1: a daemon would not start.';
  static override usage = [
    'plugins [--node ID | --run-dir FOLDER] [--json]',
    'plugins --installed [--project FOLDER] [--json]',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    installed: Flags.boolean({ summary: 'Show the plugins of the project, not those of a daemon' }),
    project: projectFlag({ dependsOn: ['installed'] }),
  };

  async run(): Promise<Shown> {
    const { flags } = await this.parse(Plugins);
    const shown = flags.installed
      ? await installedPlugins(await planOf(pluginProject(flags.project)))
      : {
          plugins: plugins(
            await readKeys(this.exitIfHung(this.runDir(flags)), ['runtime.plugins.', 'runtime.services.']),
          ),
          problems: [],
        };
    for (const line of columns([HEAD, ...shown.plugins.map(row)], '')) this.log(line);
    for (const { severity, message, code, remedy } of shown.problems) {
      this.log(paint[severity === 'error' ? 'bad' : 'warn'](`${severity}: ${printable(message)} [${code}]`));
      this.log(`  ${remedy}`);
    }
    if (!flags.installed) this.warnOf(shown.plugins);
    if (shown.problems.some(({ severity }) => severity === 'error')) process.exitCode = 1;
    return shown;
  }

  /** Prints the problems that do not keep the daemon from running a plugin. */
  private warnOf(running: readonly PluginStatus[]): void {
    for (const { name, problems } of running) {
      for (const code of problems) {
        const known = describeError(code);
        this.log(paint.warn(`warning: ${printable(name)}: ${known?.meaning ?? ''} [${printable(code)}]`));
        if (known !== undefined) this.log(`  ${known.remedy}`);
      }
    }
  }
}

function row(plugin: PluginStatus): string[] {
  const { name, kind, version, packageName, speaks, provides, requires, section, importTime, directory } =
    plugin;
  const took = importTime === undefined ? '-' : `${Math.round(importTime)} ms`;
  const cells = [name, kind, version, packageName, provides.join(' '), requires.join(' '), speaks, section];
  return [...cells, took, directory].map(printable);
}
