import { ActionCommand } from '../../engines/action-command.js';

export default class Retry extends ActionCommand {
  static override summary = 'Run a failing action of an engine now, without its backoff';
  static override examples = ['<%= config.bin %> action retry shop 17'];
  // oclif does not see inherited arguments.
  static override args = ActionCommand.args;
  protected readonly operation = 'retry';
}
