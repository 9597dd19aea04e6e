/** One conformance test, which every engine or every transport must pass. You can run it with any test runner. */
export interface Demand {
  readonly title: string;
  /** Runs the test, and rejects if the plugin fails it. */
  run(): Promise<void>;
}
