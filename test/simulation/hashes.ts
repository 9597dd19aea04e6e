/** Prints the hashes of the traces of the seeds in the arguments, as JSON. */
import { runSchedule } from '@coterie/test-support/ring-campaign/index';

const hashes: number[] = [];
for (const seed of process.argv.slice(2)) hashes.push((await runSchedule(Number(seed))).trace.hash());
process.stdout.write(JSON.stringify(hashes));
