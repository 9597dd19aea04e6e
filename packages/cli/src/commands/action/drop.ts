import { Flags } from '@coterie/cli-kit';
import { ActionCommand } from '../../engines/action-command.js';

export default class Drop extends ActionCommand {
  static override summary = 'Delete jobs, or failed timers and cron runs, of an engine for good';
  static override description =
    'A number selects one job, whether it is waiting, running or has failed, or one failed timer. With a number or --pending, the signal of a running attempt aborts.';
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
