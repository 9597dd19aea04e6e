import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import type { Setup, Timing } from '../driver.js';
import { Run } from '../run.js';
import { THREE_DAEMONS } from '../scenarios.js';
import type { Step } from '../schedule.js';
import { ProcessDriver } from './driver.js';

/** For the default timeouts: a new ring takes up to 8 s, and the founding timeout is 10 s. */
const TIMING: Timing = { deadlineMs: 60_000, settleMs: 22_000, pollMs: 300 };
export const TEST_TIMEOUT_MS = 480_000;

/** A cluster of real processes with default settings, under the eyes of the oracle. */
export class Trial {
  readonly run: Run;

  private constructor(
    readonly driver: ProcessDriver,
    setup: Setup,
  ) {
    this.run = new Run(driver, setup);
  }

  /** The logs stay if the test fails. */
  static async of(differences: Partial<Setup>, test: (trial: Trial) => Promise<void>): Promise<void> {
    const setup = { ...THREE_DAEMONS, ...differences };
    const driver = await ProcessDriver.create(setup, { totem: {}, quorum: {} }, TIMING);
    const trial = new Trial(driver, setup);
    try {
      await test(trial);
    } catch (cause) {
      await driver.dispose(true);
      throw new Error([cause, `The logs are in ${driver.folder}`, ...trial.run.story.slice(-40)].join('\n'), {
        cause,
      });
    }
    await driver.dispose(false);
  }

  /** @throws AssertionError if a rule is violated */
  async play(...steps: readonly Step[]): Promise<void> {
    const { violations } = await this.run.play(steps);
    assert.ok(violations.size === 0, [...violations].map((violation) => violation.join(': ')).join('\n'));
  }

  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const { fleet } = this.run;
    if (!(await fleet.until(condition, TIMING.deadlineMs)))
      assert.fail(`not in time: ${what}; ${await fleet.describe()}`);
  }

  /** Writes until a value is acknowledged, and returns that. The oracle does not know of it. */
  async write(node: NodeId): Promise<string> {
    let value = '';
    await this.until(`a write on node ${node}`, () =>
      this.driver.write(node, (value = this.run.workload.nextValue())),
    );
    return value;
  }

  async read(node: NodeId): Promise<readonly string[]> {
    let values: readonly string[] | undefined;
    await this.until(
      `a read on node ${node}`,
      async () => (values = await this.driver.read(node)) !== undefined,
    );
    return values!;
  }

  async mustHave(node: NodeId, values: readonly string[]): Promise<void> {
    const state = await this.read(node);
    assert.deepEqual(
      values.filter((value) => !state.includes(value)),
      [],
      `node ${node} has lost values`,
    );
  }
}
