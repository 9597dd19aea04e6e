import { DaemonCommand, Flags, checkLength, explainErrors } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { NAME_ROOM } from '../../../client-wire.js';
import { SamClient } from '../../../client/index.js';
import { ID_ARGS } from '../../program-id.js';

export default class SamMove extends DaemonCommand {
  static override summary = 'Move a singleton to another node, and wait until it runs there';
  static override examples = ['<%= config.bin %> sam move web --to 2'];
  static override args = ID_ARGS;
  static override flags = {
    to: Flags.integer({
      summary:
        'Id of the target node, which must be a standby (a node that is waiting to take the program over); default: the standby with the next higher node id, or else the lowest',
      min: 1,
      max: 2 ** 32 - 1,
      helpValue: 'NODE',
    }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SamMove);
    checkLength('the id', args.id, NAME_ROOM);
    await using client = await SamClient.connect({ runDir: this.runDir(flags) });
    const refusal = flags.to === undefined ? 'no other node is' : `node ${flags.to} is not`;
    await explainErrors(client.move(args.id, flags.to), {
      [CsError.NOT_EXIST]: `no node runs a singleton ${args.id}: see "coterie sam list"`,
      [CsError.NO_RESOURCES]: `this node has no quorum, so it cannot move ${args.id}: see "coterie status"`,
      [CsError.EXIST]: `${args.id} is already being moved`,
      [CsError.BAD_OPERATION]: `${refusal} a standby for ${args.id}: see "coterie sam list" there`,
      [CsError.FAILED_OPERATION]: `${args.id} has not started on the target: see "coterie sam list"`,
    });
  }
}
