import { Args, DaemonCommand } from '@coterie/cli-kit';
import { inspecting, usage } from './defined-engine.js';

/** What an operator does with an action that keeps failing. */
export abstract class ActionCommand extends DaemonCommand {
  static override args = {
    engine: Args.string({ description: 'Name of the engine', required: true, ignoreStdin: true }),
    timer: Args.string({
      description: 'Its number in "coterie inspect ENGINE --failing"',
      required: true,
      ignoreStdin: true,
    }),
  };

  protected abstract readonly operation: 'retry' | 'drop';

  async run(): Promise<void> {
    const { args, flags } = await this.parse(this.ctor as typeof ActionCommand);
    const { engine, timer } = args;
    if (!/^\d{1,15}$/.test(timer)) throw usage(`"${timer}" is not the number of a timer`);
    if (
      !(await inspecting(engine, this.runDir(flags), (inspector) => inspector[this.operation](Number(timer))))
    )
      throw usage(
        `${engine} has no failing action ${timer}: "coterie inspect ${engine} --failing" lists them`,
      );
  }
}
