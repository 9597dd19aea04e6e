import { DaemonCommand, Flags, explainErrors } from '@coterie/cli-kit';
import { CoterieError, CsError } from '@coterie/sdk';
import { CfgClient } from '../../client.js';

export default class Shutdown extends DaemonCommand {
  static override summary = 'Shut the daemon down unless a client on this node vetoes it';
  static override flags = {
    force: Flags.boolean({ summary: 'Do not let clients veto the shutdown' }),
  };

  async run(): Promise<void> {
    const { flags } = await this.parse(Shutdown);
    await using client = await CfgClient.connect({ runDir: this.runDir(flags, refuseAnother) });
    await explainErrors(client.shutdown(flags.force ? 'immediate' : 'request'), {
      [CsError.BUSY]: 'a client on this node vetoed the shutdown or did not respond; --force overrides that',
      [CsError.EXIST]: 'the programs on this node have not yet answered an earlier request',
    });
    this.log('The daemon is leaving the ring.');
  }
}

/** Without this, repeating the command would shut down one node after the other. */
function refuseAnother([stopped]: readonly number[]): never {
  throw new CoterieError(
    'COTERIE_E_CLIENT_ABSENT',
    `node ${stopped} of the development cluster is not running: name the node to shut down with --node`,
  );
}
