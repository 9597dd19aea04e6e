import type { Enclose, Supervised, Supervisor } from '@coterie/contract/internal';

/** What differs between real members, although they run the same handler with the same message. */
const SOURCES: readonly (readonly [owner: object, key: string, name: string])[] = [
  [Math, 'random', 'Math.random()'],
  [Date, 'now', 'Date.now()'],
  [globalThis, 'Date', 'new Date()'],
  [performance, 'now', 'performance.now()'],
  [crypto, 'randomUUID', 'crypto.randomUUID()'],
  [crypto, 'getRandomValues', 'crypto.getRandomValues()'],
];

/** Frames of Node, of libraries, of Coterie in a clone, and of the test that awaits the cluster. */
const NOT_THE_AUTHORS =
  /^ *at async |[( ]node:|node_modules|[\\/]packages[\\/](contract|define|core|observe|totem|testkit)[\\/](src|dist)[\\/]|<anonymous>\)$/;

/** Gets the uses of the running handler. Undefined if none is running. */
let notice: ((name: string) => void) | undefined;
/** What this process has warned about. */
const warned = new Set<string>();

const spies = SOURCES.map(([owner, key, name]) => {
  const original = Reflect.get(owner, key) as (...args: unknown[]) => unknown;
  const spy = new Proxy(original, {
    apply: (target, self, args) => (notice?.(name), Reflect.apply(target, self, args)),
    construct: (target, args) => {
      if (args.length === 0) notice?.(name);
      return Reflect.construct(target, args) as object;
    },
  });
  return { owner, key, original, spy };
});

/** Leaves alone what a test has replaced, for example by fake timers. */
function swap(from: 'original' | 'spy', to: 'original' | 'spy'): void {
  for (const each of spies)
    if (Reflect.get(each.owner, each.key) === each[from]) Reflect.set(each.owner, each.key, each[to]);
}

/**
 * Names the lines at which replicated handlers read the clock or the random numbers of the process. Comparing states
 * would miss the clock: the simulated members share it.
 */
export class DeterminismWatch implements Supervisor {
  readonly found = new Set<string>();

  supervise({ name: engine }: Supervised): Enclose {
    return (where, handler, replicated) => {
      if (!replicated) return handler;
      const noticed = (name: string) => this.add(`${engine}: ${where} calls ${name}`);
      return (value, about, stable) => {
        if (notice !== undefined) return handler(value, about, stable);
        notice = noticed;
        swap('original', 'spy');
        try {
          return handler(value, about, stable);
        } finally {
          swap('spy', 'original');
          notice = undefined;
        }
      };
    };
  }

  private add(what: string): void {
    const frame = new Error().stack
      ?.split('\n')
      .slice(1)
      .find((each) => !NOT_THE_AUTHORS.test(each));
    if (frame === undefined) return;
    const line = `${what} ${frame.trim()}`;
    this.found.add(line);
    if (warned.has(line)) return;
    warned.add(line);
    process.emitWarning(`${line}: real members would diverge`, { code: 'COTERIE_E_STATE_DIVERGED' });
  }
}
