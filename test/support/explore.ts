import { relative } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import { ROOT } from './root.js';
import { sourceSeed } from './source-seed.js';

/** Only ends a seed that hangs. */
const SEED_TIMEOUT_MS = 600_000;

/**
 * Declares a test that runs consecutive seeds from {@link sourceSeed}, at least one. Their number depends on the
 * machine, so assert nothing about their sum.
 *
 * @param seconds of CPU time, so that a busy machine explores as much. `$COTERIE_CAMPAIGN_SECONDS` overrides it.
 * @param run throws if the seed violates a property
 */
export function explore(title: string, seconds: number, run: (seed: number) => unknown): void {
  const test = it(title, async function () {
    const [first, began] = [sourceSeed(), performance.now()];
    const end = cpuSeconds() + (givenSeconds() ?? seconds);
    for (let seed = first; seed === first || cpuSeconds() < end; seed++) {
      // The title also names the seed of a timeout or an uncaught error.
      test.title = `${title} (seeds ${first} to ${seed})`;
      this.timeout(performance.now() - began + SEED_TIMEOUT_MS);
      try {
        await run(seed);
      } catch (error) {
        const details = error instanceof Error ? error.stack : inspect(error);
        throw new Error(
          `Seed ${seed} fails. To repeat it:\n${command(test.file!, title, seed)}\n\n${details}`,
        );
      }
      // Lets an unhandled rejection surface before the next seed.
      await setImmediate();
    }
  });
}

function givenSeconds(): number | undefined {
  const given = process.env['COTERIE_CAMPAIGN_SECONDS'];
  if (!given) return undefined;
  if (Number(given) >= 0) return Number(given);
  throw new Error(`COTERIE_CAMPAIGN_SECONDS must be a number of seconds, not "${given}".`);
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

function command(built: string, title: string, seed: number): string {
  const source = relative(ROOT, built)
    .replace(/(^test\/)?dist-test\//, 'test/')
    .replace(/\.js$/, '.ts');
  const quoted = `'${title.replaceAll("'", "'\\''")}'`;
  return `COTERIE_SEED=${seed} COTERIE_CAMPAIGN_SECONDS=0 npm test -- ${source} --title ${quoted}`;
}
