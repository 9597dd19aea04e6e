import { DaemonCommand, checkLength, explainErrors, paint } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { SamClient } from '../../../client/index.js';
import { ID_ARGS, MAX_ID } from '../../program-id.js';

export default class SamRestart extends DaemonCommand {
  static override summary = 'Stop a program that is configured in corosync.conf, and start it again';
  static override args = ID_ARGS;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SamRestart);
    checkLength('the id', args.id, MAX_ID);
    await using client = await SamClient.connect({ runDir: this.runDir(flags) });
    await explainErrors(client.restart(args.id), {
      [CsError.NOT_EXIST]: `the configuration of this node has no supervised program ${args.id}`,
      [CsError.BAD_OPERATION]: `the singleton ${args.id} does not run on this node: see "coterie sam list"`,
    });
    if (!(await client.isOutdated(args.id))) return;
    const warning = `${args.id} still has its old settings, although its environment_file or corosync.conf has changed: run "coterie reload"`;
    process.stderr.write(`${paint.warn(warning)}\n`);
  }
}
