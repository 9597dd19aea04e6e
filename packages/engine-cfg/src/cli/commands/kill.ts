import { DaemonCommand, Flags, checkLength, explainErrors, numberArg } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { CfgClient } from '../../client.js';

const MAX_REASON = 255;

export default class Kill extends DaemonCommand {
  static override summary = 'Stop another node of the ring';
  static override args = {
    id: numberArg({ description: 'Node id', required: true }),
  };
  static override flags = {
    reason: Flags.string({
      summary: 'Reason that the stopped node writes to its log, at most 255 bytes',
      default: 'asked to by an administrator',
    }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Kill);
    checkLength('the reason', flags.reason, MAX_REASON);
    await using client = await CfgClient.connect({ runDir: this.runDir(flags) });
    await explainErrors(client.kill(args.id, flags.reason), {
      [CsError.NOT_EXIST]: `node ${args.id} is not on the ring`,
    });
    this.log(`Node ${args.id} has been told to stop.`);
  }
}
