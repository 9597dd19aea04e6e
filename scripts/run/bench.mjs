/** `npm run bench -- [NAME] [OPTION...]` runs one of the benchmarks that bench/README.md describes. */
import { runNamed } from './run-named.mjs';

const program = (name) => ['node', `bench/dist/${name}.js`];
const PLAIN = [
  ...['side-by-side', 'checkpoints', 'conditions', 'define', 'durable', 'fresh', 'http', 'locks', 'member'],
  ...['busy-host', 'metrics', 'reads', 'sam', 'sealing', 'slow-link', 'start', 'steps', 'transactions'],
  ...['query-threads', 'sick', 'web'],
];

process.exitCode = await runNamed({
  ...Object.fromEntries(PLAIN.map((name) => [name, program(name)])),
  cost: program('cost'),
  infiniband: [
    'test/deployment/infiniband/run',
    'node',
    'test/dist-test/deployment/infiniband/side-by-side.js',
  ],
});
