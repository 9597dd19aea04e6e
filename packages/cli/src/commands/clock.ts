import { Args, DaemonCommand, Flags, NOT_QUORATE } from '@coterie/cli-kit';
import { confirmed } from '../confirmed.js';
import { clockLines, resetLines } from '../engines/clock-lines.js';
import { inspecting } from '../engines/defined-engine.js';

export default class Clock extends DaemonCommand {
  static override summary = "Compare an engine's time with the clocks of the nodes, or reset that time";
  static override description =
    "Each engine keeps its own time, which follows the clocks of most nodes but never moves backwards automatically. If most clocks were once ahead, the engine's time therefore stays ahead until you reset it. Correct the clocks before you do so. Without --reset, the command only reports what a reset would do. The exit code is 2 if you passed --reset but the time was not reset.";
  static override examples = ['<%= config.bin %> clock shop', '<%= config.bin %> clock shop --reset'];
  static override args = {
    engine: Args.string({ description: 'Name of the engine', required: true, ignoreStdin: true }),
  };
  static override flags = {
    reset: Flags.boolean({
      description:
        "Set the engine's time from the clocks. On a terminal, the command asks for confirmation first",
    }),
    yes: Flags.boolean({ char: 'y', description: 'Do not ask for confirmation', dependsOn: ['reset'] }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Clock);
    this.readOnly = !flags.reset;
    await inspecting(args.engine, this.runDir(flags), async (inspector) => {
      const report = await inspector.clock();
      for (const line of [...clockLines(args.engine, report), '', ...resetLines(report)]) this.log(line);
      if (!flags.reset) return;
      if ('refusal' in report.reset || (!flags.yes && !(await confirmed())))
        return this.refuse('Nothing was changed.');
      if (await inspector.resetClock(report.reset.byMs)) this.log('The time is reset.');
      else
        this.refuse('The cluster has changed meanwhile. Run the command again: it shows the present time.');
    });
  }

  private refuse(why: string): void {
    this.logToStderr(why);
    process.exitCode = NOT_QUORATE;
  }
}
