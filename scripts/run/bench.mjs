/** `node scripts/run/bench.mjs COMMAND...` builds the benchmarks, and runs a command in which `node` is the main runtime. */
import { mainRuntime } from './main-runtime.mjs';
import { ready } from '../build/ready.mjs';
import { runProgram } from './run-program.mjs';

const { env } = mainRuntime();
process.exitCode = (await ready('bench')) ? await runProgram(process.argv.slice(2), { env }) : 1;
