import { ActionCommand } from '../../engines/action-command.js';

export default class Drop extends ActionCommand {
  static override summary = 'Give a failing action of an engine up, for good';
  static override examples = ['<%= config.bin %> action drop shop 17'];
  // oclif does not see inherited arguments.
  static override args = ActionCommand.args;
  protected readonly operation = 'drop';
}
