import { CheckpointsEngine } from '@coterie/engine-checkpoints';
import { CheckpointsRequest, Open, Opened, Write } from '@coterie/engine-checkpoints/messages';
import { engineConformance, type SimulatedClient } from '@coterie/testkit';
import { NO_LIMITS, writeOf } from './program.js';

function write(program: SimulatedClient, n: number, value: string): void {
  const request = { limits: NO_LIMITS, keepFor: 1e9, flags: 1, name: Buffer.from(`table ${n % 3}`) };
  program.onFrame = ({ id, body }) => {
    const opened = Opened.decode(body, 0, body.byteLength);
    if (id === CheckpointsRequest.open && opened.ok)
      program.request(CheckpointsRequest.write, Write, writeOf(opened.value.table, `key ${n}`, value));
  };
  program.request(CheckpointsRequest.open, Open, request);
}

describe('checkpoints as an engine', function () {
  this.timeout(120_000);
  const demands = engineConformance({
    folder: new URL('..', import.meta.url),
    engine: CheckpointsEngine,
    state: ({ tables }) => [...tables.entries()],
    change: (program, n) => write(program, n, `${n}`),
    longChange: (program, n) => write(program, n, `${n}`.padEnd(100_000)),
  });
  for (const { title, run } of demands) it(title, run);
});
