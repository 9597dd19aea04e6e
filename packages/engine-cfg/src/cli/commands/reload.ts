import { DaemonCommand, explainErrors, paint, printable } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { CfgClient, type ReloadResult } from '../../client.js';

export default class Reload extends DaemonCommand {
  static override summary = "Reload corosync.conf on every node, unless any node's file contains an error";
  static override enableJsonFlag = true;

  async run(): Promise<ReloadResult> {
    const { flags } = await this.parse(Reload);
    await using client = await CfgClient.connect({ runDir: this.runDir(flags) });
    const result = await explainErrors(client.reload(), {
      [CsError.TRY_AGAIN]:
        'another reload is running, or the ring is changing: nothing has changed, try again',
      [CsError.TIMEOUT]: 'timeout: a node did not respond in time: nothing has changed',
    });
    for (const { node, changed, warnings, errors } of result.nodes) {
      const keys = changed.length === 0 ? 'nothing' : changed.join(' ');
      this.log(`node ${node}: ${errors.length > 0 ? 'cannot be reloaded' : `changes: ${keys}`}`);
      for (const line of [...warnings, ...errors]) this.log(`  ${line}`);
    }
    if (result.applied) this.conclude(result);
    else {
      this.log('Nothing has changed.');
      process.exitCode = 1;
    }
    return result;
  }

  /** Files that differ are no failure, because an administrator may be editing them node by node. */
  private conclude({ differences = [], uncompared = [], removed = [], unreached = [] }: ReloadResult): void {
    for (const node of removed) this.log(`Node ${node} is no longer in the cluster: stop its daemon.`);
    if (differences.length > 0) {
      this.log(
        paint.warn('Warning: each node has reloaded its own file, but the files differ in what must agree:'),
      );
      for (const line of differences) this.log(`  ${printable(line)}`);
      this.log(
        'Make them agree and reload again, or install one on all nodes with "coterie config apply FILE".',
      );
    } else if (uncompared.length > 0) {
      const nodes = `node${uncompared.length > 1 ? 's' : ''} ${uncompared.join(', ')}`;
      this.log(`Reloaded. Not compared: the file of ${nodes} (corosync).`);
    } else if (unreached.length === 0) {
      this.log(`All ${removed.length > 0 ? 'other ' : ''}nodes use the new configuration.`);
    }
    if (unreached.length === 0) return;
    const nodes = unreached.join(', ');
    const fact =
      unreached.length > 1
        ? `Nodes ${nodes} are not in the ring, and have not reloaded`
        : `Node ${nodes} is not in the ring, and has not reloaded`;
    this.log(paint.warn(`${fact}: run this command there too, unless the daemon is down.`));
  }
}
