import assert from 'node:assert/strict';
import { ALL_VARIANTS, describeWith, program, root } from '@coterie/test-support';
import type { Kind } from '@coterie/test-support/cluster/cluster';
import type { Setup } from '@coterie/test-support/cluster/machine-files';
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
const AT_A_TIME = 5;
/** Milliseconds for a test, with the wait for its turn. */
const TIMEOUT = 900_000;

const needs = [
  root,
  ...['corosync', 'curl', 'gcc', 'ip', 'iptables', 'nsenter', 'unshare', 'setpriv', 'hostname'].map(program),
];

/** The runs on corosync check the scenarios, not Coterie. How corosync fails is partly luck, so those run only on request. */
const BY_DEFAULT = ALL_VARIANTS ? '(?<!corosync fails\\))$' : '\\(coteried\\)$';

/** Selects by title, as in `SCENARIO='MTU.*coteried'`. mocha's `--grep` would still run the others in the background. */
const selected = new RegExp(process.env['SCENARIO'] ?? BY_DEFAULT);

/** The runs that have not begun. */
const waiting: { readonly test: Mocha.Test; run(): Promise<unknown> }[] = [];

/** Makes a test of each scenario on each daemon. */
export function describeScenarios(topic: string, scenarios: readonly Scenario[], atATime = AT_A_TIME): void {
  describeWith(needs, topic, function () {
    this.timeout(TIMEOUT);
    before(() => startWorkers(atATime));
    for (const scenario of scenarios) {
      for (const kind of ['coteried', 'corosync'] as const) {
        const expected = kind === 'corosync' ? scenario.corosync : undefined;
        const title = `${scenario.title} (${kind}${expected ? ' fails' : ''})`;
        if (expected === 'cannot' || !selected.test(title)) continue;
        enqueue(title, () => play(scenario, kind, expected));
      }
    }
  });
}

/** Makes a test that waits for the outcome. */
function enqueue(title: string, begin: () => Promise<void>): void {
  let settle: (outcome: Promise<void>) => void;
  const outcome = new Promise<void>((resolve) => (settle = resolve));
  waiting.push({
    test: it(title, () => outcome),
    run() {
      settle(begin());
      // The test reports the failure.
      return outcome.catch(() => undefined);
    },
  });
}

function startWorkers(count: number): void {
  // scripts/test/select.mjs has removed the tests that are not selected from their suites.
  const runs = waiting
    .splice(0)
    .filter(({ test }) => test.parent!.tests.includes(test))
    .values();
  const work = async (): Promise<void> => {
    for (const each of runs) await each.run();
  };
  for (let i = 0; i < count; i++) void work();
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
