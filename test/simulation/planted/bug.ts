/** A bug that is not in the product: a change of one built file, made while a test process loads it. */
export interface PlantedBug {
  readonly name: string;
  /** What is wrong with it, for people. */
  readonly what: string;
  /** A bug that corosync had and fixed: its row in the table of known bugs. */
  readonly row?: string;
  /** The built file, below packages/. */
  readonly file: string;
  /** Stands exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

export interface ScriptedBug extends PlantedBug {
  /** The name of the script that finds it. */
  readonly script: string;
  /** Matches a violation that the script reports with this bug. */
  readonly violation: RegExp;
}

/** Bugs that the same checker has to find. */
export interface Area {
  readonly title: string;
  /** The source of a module that exports {@link Schedules}, below the root. */
  readonly schedules: string;
  readonly bugs: readonly ScriptedBug[];
}

/** Each schedule returns its violations. */
export interface Schedules {
  readonly scripts: Readonly<Record<string, () => Promise<readonly string[]>>>;
  /** Runs a random schedule of the area's campaign. */
  random(seed: number): Promise<readonly string[]>;
}
