import { Help } from '@oclif/core';

/** The words that can follow `coterie`, by task. Those of a user's plugins come last. */
const TASKS: Readonly<Record<string, readonly string[]>> = {
  DEVELOP: ['generate', 'dev', 'exec', 'check'],
  'USE ENGINES': ['call', 'inspect', 'sql', 'action', 'lock', 'db', 'cpg', 'groups', 'sam'],
  'REPAIR DATA': ['set-row', 'delete-row', 'accept-rows', 'drop-table', 'export', 'import'],
  'SET UP AND CHANGE A CLUSTER': [
    'cluster',
    'rollout',
    'config',
    'reload',
    'quorum',
    'keygen',
    'rotate-key',
    'shutdown',
    'kill',
  ],
  MONITOR: ['status', 'top', 'dashboard', 'logs', 'events', 'plugins'],
  TROUBLESHOOT: ['doctor', 'why', 'history', 'report'],
  'BACK UP AND RECOVER': ['backup', 'changes', 'undo', 'restore', 'force', 'clock'],
};

/** Groups the commands of `coterie --help` by task. */
export default class HelpByTask extends Help {
  protected override async showRootHelp(): Promise<void> {
    const summaries = new Map<string, string | undefined>();
    for (const { name, description } of this.sortedTopics) summaries.set(name, description?.split('\n')[0]);
    for (const command of this.sortedCommands) summaries.set(command.id, this.summary(command));
    const known = Object.values(TASKS).flat();
    const others = [...summaries.keys()].filter((word) => !word.includes(':') && !known.includes(word));

    this.log(`${this.formatRoot()}\n`);
    for (const [task, words] of Object.entries({ ...TASKS, 'FROM YOUR PLUGINS': others.sort() })) {
      const rows = words.filter((word) => summaries.has(word)).map((word) => [word, summaries.get(word)]);
      if (rows.length > 0)
        this.log(`${this.section(task, this.renderList(rows, { indentation: 2, spacer: '\n' }))}\n`);
    }
    this.log('"coterie COMMAND --help" shows the subcommands, arguments and flags of a command.');
  }
}
