import type { DatabaseValue } from '@coterie/sdk';

const GAUGE = /^stats\.([^.]+)\.clock\.(?:node\.(\d+)|engine)\.(ahead|behind)_ms$/;
const SERVICE = /^runtime\.services\.([^.]+)\.service_id$/;

/** A clock that differs from those of most nodes, as an engine from `defineEngine` has measured it. */
export interface ClockError {
  readonly engine: string;
  /** Absent if it is the time of the engine itself. */
  readonly node?: number;
  /** Milliseconds. Negative: it is behind. */
  readonly ahead: number;
}

export function isClockGauge(key: string): boolean {
  return GAUGE.test(key);
}

/** Where the engines among these keys have their gauges. */
export function clockPrefixes(keys: Iterable<string>): string[] {
  return [...keys].flatMap((key) => SERVICE.exec(key)?.slice(1) ?? []).map((name) => `stats.${name}.clock.`);
}

export function clockErrors(keys: ReadonlyMap<string, DatabaseValue>): ClockError[] {
  return [...keys].flatMap(([key, { value }]) => {
    const [, engine, node, direction] = GAUGE.exec(key) ?? [];
    if (engine === undefined || !(Number(value) > 0)) return [];
    const ahead = direction === 'ahead' ? Number(value) : -Number(value);
    return [{ engine, ...(node !== undefined && { node: Number(node) }), ahead }];
  });
}
