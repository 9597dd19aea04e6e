import { runTrials, type Reached, type Trial } from './trial.js';

/** Runs the trials side by side, `atATime` of them. Each of their scenarios is a test that waits for the outcome. */
export function describeTrials(trials: Readonly<Record<string, Trial>>, atATime: number): void {
  const suites = new Map<Trial, Mocha.Suite>();
  before(() => {
    // scripts/test/select.mjs has removed the tests that are not selected from their suites.
    const selected = Object.values(trials).filter((trial) => suites.get(trial)!.tests.length > 0);
    void runTrials(selected, atATime);
  });

  for (const [title, trial] of Object.entries(trials)) {
    describe(title, function () {
      suites.set(trial, this);
      this.timeout(400_000);
      const check = (what: string, outcome: () => Promise<Reached>) =>
        it(what, async function () {
          if ((await outcome()) === 'not reached') this.skip();
        });
      trial.scenarios.forEach((scenario, i) => check(scenario.title, () => trial.outcome(i)));
      check('kept extended virtual synchrony, and its daemons alive', () => trial.right);
      if (trial.recorded) {
        check('had nothing on its network that is not understood to the last byte', () => trial.readable);
      }
    });
  }
}
