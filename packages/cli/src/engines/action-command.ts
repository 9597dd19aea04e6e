import { Args, DaemonCommand, Flags } from '@coterie/cli-kit';
import { confirmed } from '../confirmed.js';
import { inspecting, usage } from './defined-engine.js';

/** What an operator does with timers, cron jobs and actions. */
export abstract class ActionCommand extends DaemonCommand {
  static override args = {
    engine: Args.string({ description: 'Name of the engine', required: true, ignoreStdin: true }),
    timer: Args.string({
      description:
        'Number of the job or timer, as shown by "coterie inspect ENGINE" with --failing or --timers',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    all: Flags.boolean({ summary: 'Select all failed work', exclusive: ['name'] }),
    name: Flags.string({
      summary:
        'Select all failed work of the command or action with this name. If no ring member defines that command or action any more, also select its work that has not failed',
    }),
  };

  protected abstract readonly operation: 'retry' | 'drop';

  async run(): Promise<void> {
    const { args, flags } = await this.parse(this.ctor as typeof ActionCommand);
    const { engine, timer } = args;
    const { all, name } = flags;
    const pending = 'pending' in flags && flags.pending === true;
    const { operation } = this;
    if ((timer === undefined) === (!all && name === undefined))
      throw usage('give the number of a timer, or --all, or --name');
    if (timer !== undefined) return this.one(engine, timer, this.runDir(flags));
    if (operation === 'drop') {
      const which = name === undefined ? 'all failed work' : `the work "${name}"`;
      this.log(
        `This deletes ${which} of ${engine}${pending ? ', also if it is waiting or running' : ''}, for good.`,
      );
      if (!(await confirmed())) return this.log('Nothing was changed.');
    }
    const count = await inspecting(engine, this.runDir(flags), (inspector) =>
      operation === 'drop' ? inspector.dropAll(name, { pending }) : inspector.retryAll(name),
    );
    this.log(`${operation === 'drop' ? 'Dropped' : 'Due again'}: ${count}.`);
  }

  private async one(engine: string, timer: string, runDir: string): Promise<void> {
    if (!/^\d{1,15}$/.test(timer)) throw usage(`"${timer}" is not the number of a timer`);
    if (!(await inspecting(engine, runDir, (inspector) => inspector[this.operation](Number(timer)))))
      throw usage(
        `${engine} has no failing action ${timer}${this.operation === 'drop' ? ', and no job with that number' : ''}: "coterie inspect ${engine} --failing" lists them`,
      );
  }
}
