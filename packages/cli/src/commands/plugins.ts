import { DaemonCommand, paint, printable } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import { describeError } from '@coterie/sdk/host';
import { Flags } from '@oclif/core';
import { installedPlugins, type InstalledProblem } from '../plugins/installed.js';
import { showProblems } from '../plugins/problems.js';
import { planOf, pluginProject, projectFlag } from '../plugins/project.js';
import { pluginTables } from '../plugins/tables.js';
import { plugins } from '../status/read-snapshot.js';
import type { PluginStatus } from '../status/snapshot.js';

interface Shown {
  /** In the order in which they start. */
  readonly plugins: readonly PluginStatus[];
  /** Only with --installed: a daemon that refuses a plugin does not run. */
  readonly problems: readonly InstalledProblem[];
}

export default class Plugins extends DaemonCommand {
  static override summary = 'Show the plugins that the daemon runs, or the plugins that are installed';
  static override description =
    "With --installed, the command lists the plugins of the project in or above the current folder in the order in which they start, together with any problems and how to fix them. It does not run the plugins, so it can show their capabilities but not their injection tokens. The output of --json also contains each plugin's folder and import time. The exit code is 1 if a daemon would not start.";
  static override usage = [
    'plugins [--node ID | --run-dir FOLDER] [--json]',
    'plugins --installed [--project FOLDER] [--json]',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    installed: Flags.boolean({
      summary: 'Show the plugins that are installed in the project, instead of asking a daemon',
    }),
    project: projectFlag({ dependsOn: ['installed'] }),
  };
  protected override readOnly = true;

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
    for (const line of pluginTables(shown.plugins)) this.log(line);
    showProblems(shown.problems, (line) => this.log(line));
    if (!flags.installed) this.warnOf(shown.plugins);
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
