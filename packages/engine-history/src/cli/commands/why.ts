import { Args, DaemonCommand, Flags, paint, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { beginOfIncident } from '../../explain/changes.js';
import { explain } from '../../explain/explain.js';
import { abruptEnd } from '../../explain/own-death.js';
import type { Verdict } from '../../explain/verdict.js';
import type { Missing } from '../cluster.js';
import { gather, missingText } from '../gather.js';
import { stateDir } from '../source.js';
import { localTime } from '../time.js';

/** This many changes in a row are a ring that does not settle, and not a node that went and came back. */
const MANY = 5;

export default class Why extends DaemonCommand {
  static override summary = 'Explain why the membership changed';
  static override description =
    "Explains the most recent membership change that this node has seen, using the histories of all nodes. If the daemon is not running, the command reads this node's state folder. For nodes that cannot be reached, pass copies of their state folders as arguments.";
  static override strict = false;
  static override enableJsonFlag = true;
  static override examples = ['<%= config.bin %> why', '<%= config.bin %> why ./node-2 ./node-3 --ring 1.2c'];
  static override args = {
    files: Args.string({ description: "Copies of other nodes' state folders, or files from those folders" }),
  };
  static override flags = {
    ring: Flags.string({
      summary: 'Explain the change that formed this ring; "coterie history" lists the rings',
      helpValue: 'RING',
    }),
    'state-dir': stateDir,
  };
  protected override readOnly = true;

  async run(): Promise<Verdict & { readonly missing: readonly Missing[] }> {
    const { argv, flags } = await this.parse(Why);
    const { ring, node, 'state-dir': stateDir } = flags;
    const places = { runDir: () => this.runDir(flags), stateDir, node, copies: argv as string[] };
    const { own, others, missing, daemon } = await gather(places, (history) =>
      beginOfIncident(history, ring),
    );
    const verdict = explain(own, others, ring, daemon);
    if (verdict === undefined) {
      const what = ring === undefined ? 'no change' : `no ring ${ring}`;
      throw new CoterieError('COTERIE_E_USAGE', `the history of node ${own.node} has ${what}`);
    }
    this.log(`${paint.quiet(localTime(verdict.change.at))}  ${paint.title(printable(verdict.title))}`);
    for (const [i, { summary, evidence, advice }] of [verdict, ...verdict.also].entries()) {
      this.log(`${i === 0 ? '' : '\nAlso: '}${printable(summary)}`);
      for (const { at, text } of evidence)
        this.log(`  ${at === undefined ? '' : `${paint.quiet(localTime(at))}  `}${printable(text)}`);
      this.log(printable(advice));
    }
    if (verdict.changes >= MANY) {
      const { at, ring } = verdict.first;
      this.log(
        `The membership flaps: ${verdict.changes} changes in a row since ${localTime(at)}. About the first: coterie why --ring ${printable(ring)}`,
      );
    }
    const end = daemon === 'unknown' && ring === undefined ? abruptEnd(own) : undefined;
    if (end !== undefined && !(verdict.cause === 'crash' && verdict.nodes.includes(own.node)))
      this.log(
        `This history ends without a shutdown, at ${localTime(end.at)}. Unless the node still runs, it was killed afterwards, or its machine went down.`,
      );
    const without = missingText('the history', missing, own.names);
    if (without !== undefined) this.log(paint.quiet(printable(without)));
    return { ...verdict, missing };
  }
}
