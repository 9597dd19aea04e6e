/**
 * `npm run sim -- OPTION...` runs the ring's campaign with a results file of its own, so that the same command resumes
 * the campaign.
 */
import { rmSync } from 'node:fs';
import { Progress } from '../../test/support/dist/progress.js';

/** Leaves room for any count below 2^32. */
const MAX_FIRST_SEED = 2 ** 31;

const args = process.argv.slice(2);
const has = (...flags) => args.some((arg) => flags.includes(arg.split('=')[0]));
const progress = has('--results', '--replay', '--schedule', '--help', '-h')
  ? undefined
  : new Progress('sim', args);

if (progress?.file !== undefined) {
  const results = `${progress.file}.results.json`;
  if (!progress.earlier.has('from')) rmSync(results, { force: true });
  const from = progress.earlier.get('from') ?? Math.floor(Math.random() * MAX_FIRST_SEED);
  progress.record('from', from);
  if (!has('--seeds', '--from') && (has('--count') || !has('--exhaustive'))) args.push('--from', `${from}`);
  args.push('--results', results);

  let isInterrupted = false;
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => {
      isInterrupted = true;
      // The command does not listen yet.
      if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
    });
  process.on('uncaughtExceptionMonitor', () => (isInterrupted = true));
  process.on('exit', () => {
    if (isInterrupted) return;
    progress.finish();
    rmSync(results, { force: true });
  });
}
process.argv.splice(2, Infinity, ...args);
await import('../../test/support/dist/ring-campaign/command/main.js');
