/** Prints mocha's spec report, and writes the results to the file of the option `account` for scripts/verdict.mjs. */
import { writeFileSync } from 'node:fs';
import Mocha from 'mocha';

/** The lines that are kept from the start and from the end of a reason, because traces are long. A log's cause is at its end. */
const HEAD = 20;
const TAIL = 40;

export default class AccountingReporter extends Mocha.reporters.Spec {
  constructor(runner, options) {
    super(runner, options);
    const { EVENT_RUN_END, EVENT_TEST_FAIL, EVENT_TEST_PASS } = Mocha.Runner.constants;
    const failed = [];
    runner.on(EVENT_TEST_FAIL, (test, error) => {
      const reason = (error.stack ?? String(error)).split('\n');
      const omitted = reason.length - HEAD - TAIL;
      if (omitted > 1) reason.splice(HEAD, omitted, `[${omitted} lines omitted]`);
      failed.push([test.titlePath().join(' > '), ...reason].join('\n  '));
    });
    runner.on(EVENT_TEST_PASS, (test) => {
      const timeout = test.timeout();
      if (timeout > 0 && test.duration > timeout / 2)
        console.log(`      warning: that took over half of its timeout of ${timeout} ms`);
    });
    runner.once(EVENT_RUN_END, () => {
      const { passes, failures, pending } = this.stats;
      writeFileSync(options.reporterOptions.account, JSON.stringify({ passes, failures, pending, failed }));
    });
  }
}
