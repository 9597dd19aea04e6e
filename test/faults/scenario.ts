import assert from 'node:assert/strict';
import { describeWith, program, root } from '@coterie/test-support';
import type { Kind } from '../interop/cluster.js';
import type { Setup } from './files.js';
import { Site } from './site.js';

export interface Scenario extends Setup {
  readonly title: string;
  /**
   * By default the scenario must also pass on corosync. A pattern: it must fail there with such a message, which records that
   * Coterie does better. `cannot`: it uses something that only Coterie has.
   */
  readonly corosync?: RegExp | 'cannot';
  /** Boots the cluster, causes the fault, and waits for the outcome. */
  run(site: Site): Promise<void>;
}

/** Scenarios mostly wait for default timeouts, so this many run side by side. */
const AT_A_TIME = 8;
/** Milliseconds for a test, with the wait for its turn. */
const TIMEOUT = 900_000;

const needs = [
  root,
  ...['corosync', 'gcc', 'ip', 'iptables', 'nsenter', 'unshare', 'setpriv', 'hostname'].map(program),
];

/** Those runs involve no code of Coterie, and how corosync fails is partly luck. So they are a comparison on request. */
const WITHOUT_PEER_FAILURES = '(?<!corosync fails\\))$';

/** Selects by title, as in `SCENARIO='MTU.*coteried'`. mocha's `--grep` would still run the others in the background. */
const selected = new RegExp(process.env['SCENARIO'] ?? WITHOUT_PEER_FAILURES);

/** The runs of all files that have not begun. */
const waiting: (() => Promise<unknown>)[] = [];

/** Makes a test of each scenario on each daemon. */
export function describeScenarios(topic: string, scenarios: readonly Scenario[]): void {
  describeWith(needs, topic, function () {
    this.timeout(TIMEOUT);
    before(startWorkers);
    for (const scenario of scenarios) {
      for (const kind of ['coteried', 'corosync'] as const) {
        const expected = kind === 'corosync' ? scenario.corosync : undefined;
        const title = `${scenario.title} (${kind}${expected ? ' fails' : ''})`;
        if (expected === 'cannot' || !selected.test(title)) continue;
        it(title, enqueue(scenario, kind, expected));
      }
    }
  });
}

/** Returns a function that waits for the outcome. */
function enqueue(scenario: Scenario, kind: Kind, failure: RegExp | undefined): () => Promise<void> {
  let outcome: Promise<void> | undefined;
  const begin = (): Promise<void> => (outcome ??= play(scenario, kind, failure));
  const begun = new Promise<void>((resolve) => {
    waiting.push(() => {
      resolve();
      // The test reports the failure.
      return begin().catch(() => undefined);
    });
  });
  return () => begun.then(begin);
}

function startWorkers(): void {
  const runs = waiting.splice(0).values();
  const work = async (): Promise<void> => {
    for (const run of runs) await run();
  };
  for (let i = 0; i < AT_A_TIME; i++) void work();
}

async function play(scenario: Scenario, kind: Kind, failure: RegExp | undefined): Promise<void> {
  const site = await Site.create(kind, scenario);
  const played = scenario.run(site).then(() => site.mustBeAlive());
  try {
    await (failure ? assert.rejects(played, failure) : played);
  } catch (error) {
    await site.dispose(true);
    throw new Error(`${(error as Error).message}\nSee ${site.folder}`, { cause: error });
  }
  await site.dispose(false);
}
