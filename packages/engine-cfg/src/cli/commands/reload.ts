import { DaemonCommand, explainErrors } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { CfgClient, type ReloadResult } from '../../client.js';

export default class Reload extends DaemonCommand {
  static override summary =
    'Reload corosync.conf on every node; if one file has an error, no node changes anything';
  static override enableJsonFlag = true;

  async run(): Promise<ReloadResult> {
    const { flags } = await this.parse(Reload);
    await using client = await CfgClient.connect({ runDir: this.runDir(flags) });
    const result = await explainErrors(client.reload(), {
      [CsError.TRY_AGAIN]:
        'another reload is running, or the ring is changing: nothing has changed, try again',
      [CsError.TIMEOUT]: 'timeout: a node did not respond within 10 s: nothing has changed',
    });
    for (const { node, changed, warnings, errors } of result.nodes) {
      const keys = changed.length === 0 ? 'nothing' : changed.join(' ');
      this.log(`node ${node}: ${errors.length > 0 ? 'cannot be reloaded' : `changes: ${keys}`}`);
      for (const line of [...warnings, ...errors]) this.log(`  ${line}`);
    }
    this.log(result.applied ? 'All nodes use the new configuration.' : 'Nothing has changed.');
    if (!result.applied) process.exitCode = 1;
    return result;
  }
}
