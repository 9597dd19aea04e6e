/** `npm run bench -- [NAME] [OPTION...]` runs one of the benchmarks that bench/README.md describes. */
import { runNamed } from './run-named.mjs';

const program = (name) => ['node', `bench/dist/${name}.js`];
const PLAIN = [
  ...[
    'side-by-side',
    'archive',
    'bulk',
    'busy-host',
    'conditions',
    'cost',
    'deploys',
    'durable',
    'fresh',
    'http',
    'jobs',
    'locks',
    'manual',
    'methods',
    'large',
    'operations',
    'saves',
    'schema-changes',
  ],
  ...['query-threads', 'reads', 'rows', 'sam', 'sick', 'start', 'steps', 'transactions', 'web', 'write'],
];

process.exitCode = await runNamed({
  ...Object.fromEntries(PLAIN.map((name) => [name, program(name)])),
  infiniband: [
    'test/deployment/infiniband/run',
    'node',
    'test/dist-test/deployment/infiniband/side-by-side.js',
  ],
});
