import { AssertionError } from 'node:assert';

/** The failures that neither a restart nor a busy machine explains. */
const DEFECTS = /^COTERIE_E_CALL_(FAILED|INVALID|FATAL|FULL|KEYS_FULL|MEMORY|TOO_LARGE)$/;
const MAX_VIOLATIONS = 20;

export type Counts = Record<string, number>;

export interface Results {
  /** The rounds that have succeeded, by kind of work. */
  readonly done: Counts;
  /** The rounds that a restart or a busy machine has interrupted, by error code. */
  readonly tolerated: Counts;
  readonly violations: string[];
}

/** Counts the outcomes of the work on one cluster. */
export class Tally implements Results {
  readonly done: Counts = {};
  readonly tolerated: Counts = {};
  readonly violations: string[] = [];

  /** Runs one round of work, and returns whether it has succeeded. */
  async round(kind: string, work: () => Promise<unknown>): Promise<boolean> {
    this.done[kind] ??= 0;
    try {
      await work();
      this.done[kind]++;
      return true;
    } catch (error) {
      const code = transientCode(error);
      if (code === undefined) this.violation(`${kind}: ${(error as Error).stack}`);
      else this.tolerated[code] = (this.tolerated[code] ?? 0) + 1;
      return false;
    }
  }

  violation(text: string): void {
    if (this.violations.length < MAX_VIOLATIONS) this.violations.push(text);
  }
}

export function merge(all: readonly Results[]): Results {
  const sum = (key: 'done' | 'tolerated'): Counts => {
    const total: Counts = {};
    for (const [name, count] of all.flatMap((results) => Object.entries(results[key])))
      total[name] = (total[name] ?? 0) + count;
    return total;
  };
  const violations = all.flatMap((results) => results.violations);
  return { done: sum('done'), tolerated: sum('tolerated'), violations };
}

function transientCode(error: unknown): string | undefined {
  if (!(error instanceof Error) || error instanceof AssertionError) return undefined;
  if (error.name === 'TimeoutError' || error.name === 'AbortError') return error.name;
  const { code } = error as { code?: unknown };
  if (typeof code !== 'string' || DEFECTS.test(code)) return undefined;
  return /^(COTERIE_E_|CS_ERR_|E[A-Z]+$)/.test(code) ? code : undefined;
}
