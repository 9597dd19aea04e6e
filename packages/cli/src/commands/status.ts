import { DaemonCommand, type Finding, NOT_QUORATE } from '@coterie/cli-kit';
import { Flags } from '@oclif/core';
import { findings } from '../status/findings.js';
import { readStatusKeys } from '../status/read-status-keys.js';
import { ifInstalled, ringStatus } from '../status/ring.js';
import { screen } from '../status/screen.js';
import { snapshot } from '../status/read-snapshot.js';
import type { Snapshot } from '../status/snapshot.js';

type Answer = Snapshot & { findings: Finding[] };

export default class Status extends DaemonCommand {
  static override summary = 'Show the state of a node and its ring, problems first';
  static override description = 'The exit code is 2 if the node is not quorate.';
  static override enableJsonFlag = true;
  static override flags = {
    watch: Flags.boolean({
      char: 'w',
      summary:
        'Keep showing the state and the latest membership changes until Ctrl-C. With --json, print one line for each change',
    }),
  };
  protected override readOnly = true;

  async run(): Promise<Answer | undefined> {
    const { flags } = await this.parse(Status);
    const runDir = this.runDir(flags);
    if (flags.watch) {
      const { watchStatus } = await import('../status/watch.js');
      await watchStatus(runDir, this.jsonEnabled());
      return undefined;
    }
    const keys = await ifInstalled(readStatusKeys(this.exitIfHung(runDir)));
    const now = snapshot(keys ?? new Map(), await ringStatus(runDir, keys));
    if (!now.quorate) process.exitCode = NOT_QUORATE;
    if (keys === undefined) return this.showRingAlone(now);
    for (const line of screen(now)) this.log(line);
    return { ...now, findings: findings(now) };
  }

  private showRingAlone(now: Snapshot): Answer {
    const what = 'The daemon does not run the plugin @coterie/engine-confdb, so only its ring is known.';
    const hint = 'Install that plugin to see nodes, links and problems.';
    const members = now.nodes.map(({ nodeId }) => nodeId).join(' ');
    this.log(`ring ${now.ring} of ${members}, ${now.quorate ? 'quorate' : 'not quorate'}\n${what}\n${hint}`);
    return { ...now, findings: [{ severity: 'warning', what, hint }] };
  }
}
