import { resolve } from 'node:path';
import { DaemonCommand, Flags } from '@coterie/cli-kit';
import { invitationFlags, invite } from '../../cluster/inviter.js';

export default class Invite extends DaemonCommand {
  static override summary = 'Print a command with which another machine joins the cluster';
  static override description =
    'The new invitations replace any earlier invitations from this node. A background process waits for the invited machines until all invitations have been used or have expired.';
  static override enableJsonFlag = true;
  static override flags = {
    count: Flags.integer({
      summary: 'Number of invitations; with 0, the command only withdraws the earlier invitations',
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
