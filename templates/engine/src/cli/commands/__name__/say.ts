import { Args, DaemonCommand } from '@coterie/cli-kit';
import { __Name__Client } from '../../../client.js';

/** Implements `coterie __name__ say TEXT`. The path of this file determines the name of the command. */
export default class Say extends DaemonCommand {
  static override summary = 'Add a line to the board';
  static override args = { text: Args.string({ description: 'The line', required: true }) };
  static override enableJsonFlag = true;

  /** With `--json`, the command prints the return value as JSON and omits the output of `this.log`. */
  async run(): Promise<{ number: number }> {
    const { args, flags } = await this.parse(Say);
    await using board = await __Name__Client.connect({ runDir: this.runDir(flags) });
    const number = await board.say(args.text);
    this.log(`Added line ${number}.`);
    return { number };
  }
}
