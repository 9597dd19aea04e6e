import { DaemonCommand, type Finding, NOT_QUORATE } from '@coterie/cli-kit';
import { readRing } from '@coterie/engine-quorum/internal';
import { Flags } from '@oclif/core';
import { findings } from '../status/findings.js';
import { readStatusKeys } from '../status/read-status-keys.js';
import { screen } from '../status/screen.js';
import { snapshot, type Snapshot } from '../status/snapshot.js';

type Answer = Snapshot & { findings: Finding[] };

export default class Status extends DaemonCommand {
  static override summary = 'Show the state of a node and its ring, problems first';
  static override description = 'Exit code 2: the node is not quorate.';
  static override enableJsonFlag = true;
  static override flags = {
    watch: Flags.boolean({
      char: 'w',
      summary:
        'Show the state until Ctrl-C, with the latest membership changes; with --json a line at each change',
    }),
  };

  async run(): Promise<Answer | undefined> {
    const { flags } = await this.parse(Status);
    const runDir = this.runDir(flags);
    if (flags.watch) {
      const { watchStatus } = await import('../status/watch.js');
      await watchStatus(runDir, this.jsonEnabled());
      return undefined;
    }
    const ring = await readRing(this.exitIfHung(runDir));
    const now = snapshot(await readStatusKeys(runDir), ring);
    for (const line of screen(now)) this.log(line);
    if (!now.quorate) process.exitCode = NOT_QUORATE;
    return { ...now, findings: findings(now) };
  }
}
