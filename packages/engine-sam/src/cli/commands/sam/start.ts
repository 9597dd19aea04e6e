import { DaemonCommand, checkLength, explainErrors } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { SamClient } from '../../../client/index.js';
import { ID_ARGS, MAX_ID } from '../../program-id.js';

export default class SamStart extends DaemonCommand {
  static override summary = 'Start a stopped program that is configured in corosync.conf';
  static override args = ID_ARGS;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SamStart);
    checkLength('the id', args.id, MAX_ID);
    await using client = await SamClient.connect({ runDir: this.runDir(flags) });
    await explainErrors(client.start(args.id), {
      [CsError.NOT_EXIST]: `the configuration of this node has no supervised program ${args.id}`,
    });
  }
}
