import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, Flags, paint, printable, unlessHung } from '@coterie/cli-kit';
import { addedProject, packageFiles, readPackageJson } from '@coterie/core/project';
import { readKeys } from '@coterie/engine-confdb/internal';
import { CoterieError } from '@coterie/sdk';
import { defaultRunDir } from '@coterie/sdk/client';
import type { Interfaces } from '@oclif/core';
import type { Candidate, ChangeOptions } from 'create-coterie';
import { runsProject, startConfigurations } from '../doctor/configuration-file.js';
import { usage } from '../usage.js';
import type { InstalledProblem } from './installed.js';
import { checkPackageJson } from './package-json.js';
import { explainRemoval, showProblems } from './problems.js';
import { pluginProject, projectFlag } from './project.js';
import { probePlugins, testDaemon, type Probed } from './start-check.js';

/** The exit code of coteried for an error of its plugins. */
const EXIT_PLUGINS = 4;

export const changeFlags = {
  project: projectFlag(),
  config: Flags.file({
    summary:
      "Configuration file against which the plugins are checked; default: the running daemon's file, or else the project's and this machine's files",
    helpValue: 'FILE',
    exists: true,
  }),
  'ignore-scripts': Flags.boolean({ summary: 'Do not run the install scripts of packages' }),
};

/** Changes the plugins of a project, unless a daemon would not start with them. */
export abstract class ChangeCommand extends Command {
  /** Whether the command may change a project whose plugins have errors both before and afterwards. */
  protected abstract readonly isRepair: boolean;

  /** Returns the plugins that the project has afterwards. */
  protected async change(
    flags: Interfaces.InferredFlags<typeof changeFlags>,
    apply: (folder: string, options: ChangeOptions) => void,
  ): Promise<Probed['plugins']> {
    const project = pluginProject(flags.project);
    const folder = addedProject(project, packageFiles) ?? project;
    if (!existsSync(join(folder, 'package.json')) || folder.includes('/node_modules/'))
      throw usage(
        'there is no package.json at or above this folder: run this in a project, or name one with --project',
      );
    checkPackageJson(folder);
    const files = flags.config === undefined ? await configurationsFor(project) : [resolve(flags.config)];
    let plugins: Probed['plugins'] = [];
    apply(folder, {
      ignoreScripts: flags['ignore-scripts'],
      check: (candidate) => {
        const changed = folder === project ? candidate.folder : withAdded(project, candidate);
        const probed = probePlugins(changed);
        plugins = probed.plugins;
        if (
          !this.accepts(project, changed, probed.problems, files, (line) =>
            this.log(candidate.unstaged(line)),
          )
        )
          throw new CoterieError('COTERIE_E_CHANGE_REFUSED', 'a daemon would not start after this change');
      },
    });
    this.log(`The plugins of ${folder} have changed. Restart the node to apply that.`);
    return plugins;
  }

  private accepts(
    before: string,
    after: string,
    problems: readonly InstalledProblem[],
    files: readonly string[],
    print: (line: string) => void,
  ): boolean {
    showProblems(problems.map(explainRemoval), print);
    if (hasError(problems))
      return this.isRepair && hasError(probePlugins(before).problems) && this.warnOfErrors();
    return files.every((file) => this.startsWith(file, before, after, print));
  }

  private startsWith(file: string, before: string, after: string, print: (line: string) => void): boolean {
    const { status, output } = testDaemon(after, file);
    if (status === 0) return true;
    for (const line of output.split('\n')) print(printable(line));
    if ((status === EXIT_PLUGINS && !this.isRepair) || testDaemon(before, file).status === 0) return false;
    if (status === EXIT_PLUGINS) return this.warnOfErrors();
    // For example, a clone lacks the key, and a shell lacks the secrets of the unit.
    print(
      paint.warn(
        `warning: ${file} fails here without this change too, so the plugins were checked without it`,
      ),
    );
    return true;
  }

  private warnOfErrors(): true {
    this.log(
      paint.warn('warning: the plugins had errors before, so the change is made although some remain'),
    );
    process.exitCode = 1;
    return true;
  }
}

function hasError(problems: readonly InstalledProblem[]): boolean {
  return problems.some(({ severity }) => severity === 'error');
}

/** The configuration of the machine says nothing about a program with a member. */
async function configurationsFor(project: string): Promise<string[]> {
  const isDaemon = '@coterie/core' in Object(readPackageJson(project, packageFiles)?.dependencies);
  const runDir = defaultRunDir();
  const keys = await unlessHung(runDir, () => readKeys(runDir, ['runtime.daemon.'])).catch(() => undefined);
  const files =
    isDaemon || runsProject(keys, project)
      ? startConfigurations(project, keys)
      : [join(project, 'corosync.conf')];
  return files.filter((file) => existsSync(file));
}

/** Returns a stand-in for the project of a system package, to which the candidate is added. */
function withAdded(project: string, { folder }: Candidate): string {
  const standIn = join(folder, '.coterie-host');
  const json = readPackageJson(project, packageFiles);
  const coterie = { ...(json?.coterie as object), project: folder };
  mkdirSync(standIn);
  writeFileSync(join(standIn, 'package.json'), JSON.stringify({ ...json, coterie }));
  symlinkSync(join(project, 'node_modules'), join(standIn, 'node_modules'));
  return standIn;
}
