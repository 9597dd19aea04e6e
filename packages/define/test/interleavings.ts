/*
 * Runs real code as threads in every order of their accesses to shared memory. A thread is resumed by running it again, with the
 * results of its earlier accesses. A program without a data race behaves on every processor as in one of these orders.
 */

export interface SharedMemory {
  /** An array whose elements begin as 0. */
  array<T>(name: string, options?: { readonly atomic: boolean }): T[];
}

type Thread = (memory: SharedMemory) => void;

interface Access {
  readonly place: string;
  readonly isAtomic: boolean;
  /** Has one item for a write. */
  readonly written: readonly unknown[];
}

const STALLED = new Error('stalled');

/** Returns the number of states. @throws what a thread throws in any order, or an Error for a data race */
export function interleavings(threads: readonly Thread[]): number {
  const seen = new Set<string>();
  const nextOf = new Map<string, Access | undefined>();
  const visit = (cells: Readonly<Record<string, unknown>>, logs: readonly (readonly unknown[])[]): void => {
    const state = JSON.stringify([Object.entries(cells).sort(), logs]);
    if (seen.has(state)) return;
    seen.add(state);
    const next = threads.map((thread, at) => {
      const key = JSON.stringify([at, logs[at]]);
      if (!nextOf.has(key)) nextOf.set(key, nextAccess(thread, logs[at]!));
      return nextOf.get(key);
    });
    next.forEach((access, at) => {
      if (access === undefined) return;
      const { place, isAtomic, written } = access;
      if (
        !isAtomic &&
        written.length > 0 &&
        next.some((other, index) => index !== at && other?.place === place)
      )
        throw new Error(`a data race on ${place}`);
      const result = written.length > 0 ? 0 : (cells[place] ?? 0);
      visit(
        written.length > 0 ? { ...cells, [place]: written[0] } : cells,
        logs.with(at, [...logs[at]!, result]),
      );
    });
  };
  visit(
    {},
    threads.map(() => []),
  );
  return seen.size;
}

/** Returns undefined if the thread has ended. */
function nextAccess(thread: Thread, log: readonly unknown[]): Access | undefined {
  let steps = 0;
  let next: Access | undefined;
  const step = (access: Access): unknown => {
    if (steps < log.length) return log[steps++];
    next = access;
    throw STALLED;
  };
  const array = <T>(name: string, { atomic: isAtomic } = { atomic: false }): T[] =>
    new Proxy<T[]>([], {
      get: (_, index) => step({ place: `${name} ${String(index)}`, isAtomic, written: [] }),
      set: (_, index, value) => (
        step({ place: `${name} ${String(index)}`, isAtomic, written: [value] }),
        true
      ),
    });
  try {
    thread({ array });
  } catch (error) {
    if (error !== STALLED) throw error;
  }
  return next;
}
