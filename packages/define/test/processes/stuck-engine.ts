import { execFileSync } from 'node:child_process';
import { defineEngine, table } from '../../dist/index.js';

export const stuck = defineEngine({
  name: 'stuck',
  tables: { rows: table<number>() },
  commands: {},
  queries: {
    // Terminating the thread does not interrupt this.
    waitWhile: (_, file: string) =>
      void execFileSync('sh', ['-c', 'while [ -e "$0" ]; do sleep 0.1; done', file]),
    one: () => 1,
  },
});
