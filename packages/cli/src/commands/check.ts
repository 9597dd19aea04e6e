import { Args, Command, Flags, paint } from '@coterie/cli-kit';
import type { RecordedOutcome } from '@coterie/testkit';
import { testkit } from '../testkit.js';

export default class Check extends Command {
  static override summary = 'Check traces that coteried --trace has recorded';
  static override description =
    "Merges the traces of a cluster's nodes. It checks that the nodes agreed on each ring, and that they delivered packets in a consistent order, also across changes of the ring (a guarantee known as extended virtual synchrony). A node without a trace is checked only through the traces of the other nodes. The exit code is 1 if the command finds violations.";
  static override examples = ['<%= config.bin %> check node1.trace node2.trace node3.trace'];
  static override strict = false;
  static override enableJsonFlag = true;
  static override args = {
    files: Args.string({ description: 'Trace files, one or more for each node', required: true }),
  };
  static override flags = {
    'at-rest': Flags.boolean({
      summary: 'Also check that all remaining nodes were idle and in the same ring when the traces ended',
    }),
    window: Flags.integer({
      summary: 'Number of events to show with each violation',
      min: 1,
      max: 10_000,
      default: 20,
    }),
  };

  async run(): Promise<RecordedOutcome> {
    const { argv, flags } = await this.parse(Check);
    const { checkRecorded, properties } = await testkit();
    const outcome = checkRecorded(argv as string[], { atRest: flags['at-rest'], window: flags.window });
    const meanings: Readonly<Record<string, string>> = properties;
    for (const { property, message, at, window } of outcome.violations) {
      this.log(paint.bad(`${property} at ${at.toFixed(3)} ms: ${message}`));
      this.log(`  expected: ${meanings[property]}\n${window.join('\n')}\n`);
    }
    const { events, nodes, began, duration, violations } = outcome;
    this.log(
      `${events} events of ${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(' ')}, ` +
        `${(duration / 1000).toFixed(1)} s from ${new Date(began).toISOString()}`,
    );
    if (violations.length === 0) this.log(paint.good('No violations.'));
    else {
      this.log(paint.bad(`${violations.length} violations`));
      process.exitCode = 1;
    }
    return outcome;
  }
}
