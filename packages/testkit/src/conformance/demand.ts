/** A conformance test that every plugin of a kind must pass. It works with any test runner. */
export interface Demand {
  readonly title: string;
  /** Runs the test, and rejects if the plugin fails it. */
  run(): Promise<void>;
}
