import { resolve } from 'node:path';
import { DaemonCommand, Flags } from '@coterie/cli-kit';
import { invitationFlags, invite } from '../../cluster/inviter.js';

export default class Invite extends DaemonCommand {
  static override summary = 'Print a command with which another machine joins the cluster';
  static override description =
    'The new invitations replace the earlier ones of this node. A background process listens until they are used or expire.';
  static override enableJsonFlag = true;
  static override flags = {
    count: Flags.integer({
      summary: 'Number of invitations; 0 only withdraws the earlier ones',
      default: 1,
      min: 0,
      max: 383,
    }),
    ...invitationFlags,
  };

  async run(): Promise<{ tokens: readonly string[] }> {
    const { flags } = await this.parse(Invite);
    return {
      tokens: await invite(resolve(this.runDir(flags)), flags.count, flags, (line) => this.log(line)),
    };
  }
}
