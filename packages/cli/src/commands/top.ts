import { DaemonCommand } from '@coterie/cli-kit';
import { runningCluster } from '@coterie/cli-kit/internal';
import { Flags } from '@oclif/core';
import { Top } from '../top/top.js';

export default class TopCommand extends DaemonCommand {
  static override summary = 'Show the throughput of nodes and engines, until q or Ctrl-C';
  static override description =
    'Press s to switch between sorting by name and by load, p to pause, n to show the next node of a development cluster, and q to quit. The column RTT shows the round-trip time, and SLOW/s counts the handlers that delay the token.';
  static override enableJsonFlag = true;
  static override flags = {
    interval: Flags.integer({
      char: 'i',
      summary: 'Refresh interval in seconds',
      default: 1,
      min: 1,
      max: 3600,
    }),
    once: Flags.boolean({ summary: 'Show one interval and exit' }),
  };
  protected override readOnly = true;

  async run(): Promise<void> {
    const { flags } = await this.parse(TopCommand);
    const { interval, once } = flags;
    const runDir = this.runDir(flags);
    const others = runningCluster(process.cwd())?.nodes.map((node) => node.runDir) ?? [];
    const nodes = others.includes(runDir) ? others : [runDir];
    await new Top(nodes, runDir, { interval, once, json: this.jsonEnabled() }).run();
  }
}
