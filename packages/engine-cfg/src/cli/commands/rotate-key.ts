import { DaemonCommand, explainErrors } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { CfgClient } from '../../client.js';

export default class RotateKey extends DaemonCommand {
  static override summary = 'Give all nodes a new key while the cluster keeps running';
  static override description =
    'All nodes must be in the ring. Each node replaces its key file and reloads corosync.conf. The command returns when the nodes no longer accept the old key.';

  async run(): Promise<void> {
    const { flags } = await this.parse(RotateKey);
    await using client = await CfgClient.connect({ runDir: this.runDir(flags) });
    await explainErrors(client.rotateKey(), {
      [CsError.ACCESS]: 'only root and the user of the daemon may rotate the key',
      [CsError.TRY_AGAIN]:
        'another rotation is running, or the ring is changing: nothing has changed, try again',
    });
    this.log('All nodes use the new key, and refuse the old one. Open invitations no longer work.');
  }
}
