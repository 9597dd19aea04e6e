/** The command line of the campaign: see README.md. */
import { parseArgs } from 'node:util';
import { runSeed } from './run.js';

const { values: options } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '100' },
    replay: { type: 'string' },
  },
});
const first = Number(options.replay ?? options.from);
for (let seed = first; seed < first + (options.replay ? 1 : Number(options.count)); seed++) {
  const t = process.cpuUsage();
  const { violation, story, acknowledged, struck } = await runSeed(seed);
  if (options.replay) console.log(story.join('\n'));
  console.log(seed, acknowledged, struck.length, process.cpuUsage(t).user / 1e6, violation ?? '');
}
