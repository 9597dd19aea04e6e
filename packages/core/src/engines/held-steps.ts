import type { StabilityCallback } from '../sync/stable-messages.js';

interface Step {
  readonly run: StabilityCallback;
  /** Undefined until this is known. */
  stable: boolean | undefined;
}

/** Holds back an engine's messages with safe delivery until they are stable, and everything that follows them. */
export class HeldSteps {
  private readonly steps: Step[] = [];

  get empty(): boolean {
    return this.steps.length === 0;
  }

  /** Holds the step until the returned function is called. */
  hold(run: StabilityCallback): StabilityCallback {
    const step: Step = { run, stable: undefined };
    this.steps.push(step);
    return (stable) => {
      step.stable = stable;
      this.goOn();
    };
  }

  /** Runs the step after all held ones, or at once if there are none. */
  follow(run: () => void): void {
    if (this.empty) run();
    else this.steps.push({ run, stable: false });
  }

  private goOn(): void {
    for (let first = this.steps[0]; first?.stable !== undefined; first = this.steps[0]) {
      this.steps.shift();
      first.run(first.stable);
    }
  }
}
