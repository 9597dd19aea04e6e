import { Args, DaemonCommand } from '@coterie/cli-kit';
import { __Name__Client } from '../../../client.js';

/** `coterie __name__ say TEXT`: the path of this file is the name of the command. */
export default class Say extends DaemonCommand {
  static override summary = 'Add a line to the board';
  static override args = { text: Args.string({ description: 'The line', required: true }) };
  static override enableJsonFlag = true;

  /** With `--json`, the result is printed instead of the log. */
  async run(): Promise<{ number: number }> {
    const { args, flags } = await this.parse(Say);
    await using board = await __Name__Client.connect({ runDir: this.runDir(flags) });
    const number = await board.say(args.text);
    this.log(`Added line ${number}.`);
    return { number };
  }
}
