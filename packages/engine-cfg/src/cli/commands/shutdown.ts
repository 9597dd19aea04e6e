import { DaemonCommand, Flags, explainErrors } from '@coterie/cli-kit';
import { CoterieError, CsError } from '@coterie/sdk';
import { CfgClient } from '../../client.js';

export default class Shutdown extends DaemonCommand {
  static override summary = 'Shut the daemon down unless a program on this node objects';
  static override flags = {
    force: Flags.boolean({ summary: 'Do not ask the programs' }),
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(Shutdown);
    await using client = await CfgClient.connect({ runDir: this.runDir(flags, refuseAnother) });
    await explainErrors(client.shutdown(flags.force ? 'immediate' : 'request'), {
      [CsError.BUSY]: 'a program on this node objects or does not answer; --force does not ask',
      [CsError.EXIST]: 'the programs on this node have not yet answered an earlier request',
    });
    this.log('The daemon is leaving the ring.');
  }
}

/** Without this, repeating the command would shut down one node after the other. */
function refuseAnother([stopped]: readonly number[]): never {
  throw new CoterieError(
    'COTERIE_E_CLIENT_ABSENT',
    `node ${stopped} of the development cluster does not run: name the node to shut down with --node`,
  );
}
