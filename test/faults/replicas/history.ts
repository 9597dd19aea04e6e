/** What a program has done. Times are milliseconds of the monotonic clock, which all processes of a machine share. */
interface Call {
  readonly by: string;
  readonly start: number;
  /** Undefined: there was no answer, so the call may or may not have taken effect. */
  readonly end?: number | undefined;
}

export interface Write extends Call {
  readonly kind: 'write';
  readonly key: string;
  /** No two writes have the same. */
  readonly value: string;
  readonly ifVersion?: number | undefined;
  /** False: `ifVersion` did not match. */
  readonly version?: number | false | undefined;
}

/** A linearizable read. A missing entry has version 0. */
export interface Read extends Call {
  readonly kind: 'read';
  readonly key: string;
  readonly end: number;
  readonly value?: string | undefined;
  readonly version: number;
}

/** A grant of the one exclusive lock. */
export interface Grant extends Call {
  readonly kind: 'grant';
  readonly end: number;
  /** In decimal, because JSON has no bigint. */
  readonly fence: string;
}

export type Operation = Write | Read | Grant;

/** An operation with its place in the order that the cluster claims. */
interface Placed {
  readonly operation: Operation;
  readonly place: bigint;
}

/**
 * Returns the violations of a history. Versions and fencing tokens claim an order, so there is none to search for: the history is
 * linearizable if that order agrees with real time, and with what was read and compared. A lost write shows as a later read of
 * an older version.
 *
 * @param wipes times at which no node ran and the entries were in memory only. Versions and tokens must grow across them too.
 */
export function violations(history: readonly Operation[], wipes: readonly number[] = []): string[] {
  const grants = history.filter((one) => one.kind === 'grant');
  const found = outOfOrder(
    grants.map((operation) => ({ operation, place: BigInt(operation.fence) })),
    'fencing token falls',
  );
  if (new Set(grants.map(({ fence }) => fence)).size < grants.length)
    found.push('two grants have one fencing token');
  const accesses = history.filter((one) => one.kind !== 'grant');
  for (const ofKey of groups(accesses, ({ key }) => key)) {
    const eras = groups(ofKey, ({ start }) => wipes.filter((time) => time < start).length);
    const writes = ofKey.flatMap((operation) =>
      operation.kind === 'write' && operation.version
        ? [{ operation, place: BigInt(operation.version) }]
        : [],
    );
    found.push(...outOfOrder(writes, 'version falls'), ...eras.flatMap(ofEntry));
  }
  return found;
}

function ofEntry(history: readonly (Read | Write)[]): string[] {
  const found: string[] = [];
  const writes = new Map(history.flatMap((one) => (one.kind === 'write' ? [[one.value, one] as const] : [])));
  /** The writes that have taken effect: acknowledged, or seen by a read. */
  const versions = new Map<Write, number>();
  for (const write of writes.values()) if (write.version) versions.set(write, write.version);
  const reads = history.filter((one) => one.kind === 'read');
  for (const read of reads.filter(({ version }) => version !== 0)) {
    const write = writes.get(read.value ?? '');
    if (write === undefined || write.version === false || write.start > read.end)
      found.push(`read of a value that was not written: ${show(read)}`);
    else if ((versions.get(write) ?? read.version) !== read.version)
      found.push(`one write has two versions: ${show(read)}`);
    else versions.set(write, read.version);
  }
  const ordered = [...versions].sort(([, a], [, b]) => a - b);
  ordered.forEach(([write, version], i) => {
    const before = ordered[i - 1]?.[1] ?? 0;
    if (before === version) found.push(`two writes have one version: ${show(write)}`);
    else if (write.ifVersion !== undefined && write.ifVersion !== before)
      found.push(`compare-and-set has overwritten version ${before}: ${show(write)}`);
  });
  const placed = [
    ...ordered.map(([operation, version]) => ({ operation, place: BigInt(version) })),
    ...reads.map((operation) => ({ operation, place: BigInt(operation.version) })),
  ];
  return [...found, ...outOfOrder(placed, 'lost write or stale read')];
}

/** Finds the operations that began after one with a higher place had ended. */
function outOfOrder(placed: readonly Placed[], what: string): string[] {
  const endOf = ({ operation }: Placed): number => operation.end ?? Number.MAX_VALUE;
  const byEnd = placed.toSorted((a, b) => endOf(a) - endOf(b));
  const found: string[] = [];
  let highest: Placed | undefined;
  let next = 0;
  for (const one of placed.toSorted((a, b) => a.operation.start - b.operation.start)) {
    for (; next < byEnd.length && endOf(byEnd[next]!) < one.operation.start; next++)
      if (highest === undefined || byEnd[next]!.place > highest.place) highest = byEnd[next];
    if (highest !== undefined && one.place < highest.place)
      found.push(`${what}: ${show(one.operation)} after ${show(highest.operation)}`);
  }
  return found;
}

function groups<T>(all: readonly T[], keyOf: (one: T) => string | number): T[][] {
  const found = new Map<string | number, T[]>();
  for (const one of all) {
    if (!found.has(keyOf(one))) found.set(keyOf(one), []);
    found.get(keyOf(one))!.push(one);
  }
  return [...found.values()];
}

function show(operation: Operation): string {
  return JSON.stringify(operation);
}
