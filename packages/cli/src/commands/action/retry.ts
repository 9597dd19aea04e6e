import { ActionCommand } from '../../engines/action-command.js';

export default class Retry extends ActionCommand {
  static override summary = "Retry an engine's failed timers, cron runs or actions now";
  static override examples = ['17', '--all', '--name charge'].map(
    (rest) => `<%= config.bin %> action retry shop ${rest}`,
  );
  // oclif does not see inherited arguments.
  static override args = ActionCommand.args;
  static override flags = ActionCommand.flags;
  protected readonly operation = 'retry';
}
