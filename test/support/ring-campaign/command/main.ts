/** The command behind `npm run sim`. */
import { parseArgs } from 'node:util';
import { socketTransports, type SocketTransportName } from '@coterie/testkit';
import { InputError } from '../input-error.js';
import { replay, replayFile } from './replay.js';
import { seedsOf } from './seeds.js';
import { Simulations } from './simulations.js';

const MAX_WORKERS = 256;

const HELP = `Runs schedules of faults on a simulated cluster, and looks for violations.
The exit code is 1 if a schedule failed or the run was interrupted.

  npm run sim -- [--seeds FROM..TO | [--from SEED] [--count N]] [--exhaustive] [OPTION...]
  npm run sim -- --replay SEED|NAME [--json]
  npm run sim -- --schedule FILE [--json]

  --seeds FROM..TO    first and last seed of the random schedules
  --from SEED         first seed; default: a random one
  --count N           number of random schedules; default: 1000, or none with --exhaustive
  --exhaustive        run the systematic schedules, which inject a fault at each event of small scenarios
  --transport NAME    run over udpu or knet, with simulated sockets and with faults on individual links
  --workers N         number of processes; default: one for each core
  --results FILE      save the results in this file, so that the same command can resume an interrupted run
  --replay SEED|NAME  run one schedule and print its trace
  --schedule FILE     run the schedule in this file and print its trace
  --json              print only the result, as JSON`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const options = {
  seeds: text,
  from: text,
  count: text,
  exhaustive: flag,
  transport: text,
  workers: text,
  results: text,
  replay: text,
  schedule: text,
  json: flag,
  help: { ...flag, short: 'h' },
} as const;

type Flags = Omit<ReturnType<typeof parseArgs<{ options: typeof options }>>['values'], 'json' | 'help'>;

try {
  const { json, help, ...flags } = parseArgs({ options }).values;
  if (help) console.log(HELP);
  else if (json) console.log(JSON.stringify(await run(flags, () => undefined), undefined, 2));
  else await run(flags, console.log);
} catch (error) {
  const isMistake =
    error instanceof InputError || (error as NodeJS.ErrnoException).code?.startsWith('ERR_PARSE_ARGS');
  if (!isMistake) throw error;
  console.error((error as Error).message);
  process.exitCode = 1;
}

async function run(flags: Flags, print: (line: string) => void): Promise<object> {
  const simulations = new Simulations(print);
  if ((flags.replay ?? flags.schedule) !== undefined && Object.keys(flags).length > 1)
    throw new InputError('--replay and --schedule take no other option than --json');
  if (flags.replay !== undefined) return simulations.show(await replay(flags.replay));
  if (flags.schedule !== undefined) return simulations.show(await replayFile(flags.schedule));

  const { seeds, exhaustive = false, results } = flags;
  const from = integer('--from', flags.from, 0);
  const count = integer('--count', flags.count, 1);
  if (seeds !== undefined && (from ?? count) !== undefined)
    throw new InputError('--seeds cannot be combined with --from or --count');
  const random = (seeds ?? from ?? count) !== undefined || !exhaustive;
  if (results !== undefined && random && (seeds ?? from) === undefined)
    throw new InputError('--results needs --seeds or --from: a campaign with random seeds cannot be resumed');
  return simulations.campaign(random ? seedsOf(seeds, from, count) : undefined, exhaustive, {
    results,
    workers: integer('--workers', flags.workers, 1, MAX_WORKERS),
    transport: transportOf(flags.transport),
  });
}

function integer(
  option: string,
  value: string | undefined,
  min: number,
  max = 2 ** 32 - 1,
): number | undefined {
  if (value === undefined) return undefined;
  if (/^\d+$/.test(value) && Number(value) >= min && Number(value) <= max) return Number(value);
  throw new InputError(`${option} ${value}: give a whole number from ${min} to ${max}`);
}

function transportOf(name: string | undefined): SocketTransportName | undefined {
  if (name === undefined || Object.hasOwn(socketTransports, name))
    return name as SocketTransportName | undefined;
  throw new InputError(`--transport ${name}: give ${Object.keys(socketTransports).join(' or ')}`);
}
