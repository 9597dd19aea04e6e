import { DaemonCommand, checkLength, explainErrors } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { SamClient } from '../../../client/index.js';
import { ID_ARGS, MAX_ID } from '../../program-id.js';

export default class SamStop extends DaemonCommand {
  static override summary =
    'Stop a supervised program and all processes that it has started, and wait until they have exited';
  static override description =
    'A program that is configured in corosync.conf starts again when the daemon restarts. A singleton moves to a node on which it has not been stopped. If the program has already failed, the command only removes it from the list. This command cannot stop programs that use libsam.';
  static override args = ID_ARGS;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SamStop);
    checkLength('the id', args.id, MAX_ID);
    await using client = await SamClient.connect({ runDir: this.runDir(flags) });
    const before = (await client.list()).find(({ id }) => id === args.id);
    await explainErrors(client.stop(args.id), {
      [CsError.NOT_EXIST]: `there is no supervised program ${args.id}: see "coterie sam list"`,
      [CsError.NOT_SUPPORTED]: `${args.id} uses libsam: stop the program itself`,
      [CsError.FAILED_OPERATION]: `the supervisor of ${args.id} has exited: see "coterie sam list"`,
    });
    if (before?.state === 'standby' && before.node !== undefined) {
      this.log(`${args.id} is stopped only on this node, which was a standby: ${before.reason}`);
    }
  }
}
