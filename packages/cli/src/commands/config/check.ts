import { Args, Command, Flags, paint } from '@coterie/cli-kit';
import { distrustOf } from '../../plugins/commands.js';
import { planOf, pluginProject, projectFlag } from '../../plugins/project.js';
import { notRehearsed, rehearseInChild, type Rehearsal } from '../../plugins/rehearsal.js';

export default class ConfigCheck extends Command {
  static override summary = 'List all problems of a corosync.conf';
  static override description =
    "Checks the file in the same way as this project's \"coteried -t\", which means that it runs the code of the project's plugins. A plugin that cannot be loaded is an error. If a plugin's own code throws or exits, for example because its environment variables are missing, the command only prints a warning. The exit code is 1 if the file or a plugin has errors.";
  static override enableJsonFlag = true;
  static override args = {
    file: Args.string({ description: 'Configuration file to check', required: true }),
  };
  static override flags = {
    node: Flags.string({
      summary:
        'Check the file for this node of the nodelist; default: the node whose address belongs to this machine',
      helpValue: 'NODE',
    }),
    project: projectFlag(),
  };

  async run(): Promise<Rehearsal & { readonly file: string }> {
    const { args, flags } = await this.parse(ConfigCheck);
    // "--help" imports every command, and would be slow with the executive.
    const { formatProblem, readConfiguration } = await import('@coterie/config');
    const project = pluginProject(flags.project);
    const place = { config: args.file, project, node: flags.node };
    const plan = await planOf(project);
    const read = await readConfiguration(place, plan, true);
    const problems = [...read.problems];
    const pluginProblems = [...plan.problems];
    const hasErrors = (): boolean =>
      read.configuration === undefined ||
      [...problems, ...pluginProblems].some(({ severity }) => severity === 'error');
    if (!hasErrors()) {
      const distrust = flags.project === undefined ? distrustOf(project) : undefined;
      const found =
        distrust === undefined
          ? await rehearseInChild(place)
          : notRehearsed(`${distrust}; --project runs them all the same`);
      problems.push(...found.problems);
      pluginProblems.push(...found.pluginProblems);
    }
    for (const { severity, message, code } of pluginProblems) {
      this.log(paint[severity === 'error' ? 'bad' : 'warn'](`${severity}: ${message} [${code}]`));
    }
    for (const problem of problems) {
      this.log(paint[problem.severity === 'error' ? 'bad' : 'warn'](formatProblem(problem)));
    }
    if (hasErrors()) process.exitCode = 1;
    else if (problems.length + pluginProblems.length === 0) this.log(`${args.file}: no problems`);
    return { file: args.file, problems, pluginProblems };
  }
}
