import { ActionCommand } from '../../engines/action-command.js';

export default class Drop extends ActionCommand {
  static override summary = 'Delete failed timers, cron runs or actions of an engine, for good';
  static override examples = ['17', '--all', '--name charge'].map(
    (rest) => `<%= config.bin %> action drop shop ${rest}`,
  );
  // oclif does not see inherited arguments.
  static override args = ActionCommand.args;
  static override flags = ActionCommand.flags;
  protected readonly operation = 'drop';
}
