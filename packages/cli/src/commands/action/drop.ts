import { Flags } from '@coterie/cli-kit';
import { ActionCommand } from '../../engines/action-command.js';

export default class Drop extends ActionCommand {
  static override summary = "Permanently delete an engine's jobs, failed timers or failed cron runs";
  static override description =
    'To delete a single item, pass its number as TIMER. The item can be a failed timer, or a job in any state (waiting, running or failed). If you delete a running job by its number or with --pending, the abort signal of its current attempt is triggered.';
  static override examples = ['17', '--all', '--name charge', '--name charge --pending'].map(
    (rest) => `<%= config.bin %> action drop shop ${rest}`,
  );
  // oclif does not see inherited arguments.
  static override args = ActionCommand.args;
  static override flags = {
    ...ActionCommand.flags,
    pending: Flags.boolean({
      summary: 'Also delete the waiting and running work with this name',
      dependsOn: ['name'],
    }),
  };
  protected readonly operation = 'drop';
}
