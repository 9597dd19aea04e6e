import { readFileSync } from 'node:fs';
import {
  decodeScript,
  describeScript,
  parseScheduleName,
  runNamed,
  runSchedule,
  runScript,
  type Run,
  type Script,
} from '../index.js';
import { InputError } from '../input-error.js';

/** The repeated run of a schedule. */
export interface Replayed {
  /** The seed, name or file of the schedule. */
  readonly name: string;
  readonly run: Run;
  /** The cluster and its faults in words; undefined for a systematic schedule. */
  readonly description?: string;
}

/** Runs the random schedule of a seed, or the systematic one of a name. @throws InputError */
export async function replay(name: string): Promise<Replayed> {
  const { transport, rest } = parseScheduleName(name);
  if (/^\d+$/.test(rest) && Number(rest) < 2 ** 32) {
    const run = await runSchedule(Number(rest), transport);
    return { name, run, description: describeScript(run.script) };
  }
  try {
    return { name, run: await runNamed(name) };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new InputError(error.message);
  }
}

/** Runs the schedule of a file. @throws InputError */
export async function replayFile(file: string): Promise<Replayed> {
  const script = readScript(file);
  return { name: file, run: await runScript(script), description: describeScript(script) };
}

function readScript(file: string): Script {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    throw new InputError((error as Error).message);
  }
  const decoded = decodeScript(bytes);
  if (decoded.ok) return decoded.value;
  throw new InputError(`${file}: ${decoded.reason}`);
}
