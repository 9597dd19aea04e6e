import { struct, u32 } from '@coterie/sdk';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';

/** The total number of steps. If an earlier run was killed, this run continues where that run stopped. */
const steps = Number(process.argv[2] ?? 100);

await using checkpoints = await CheckpointsClient.connect({ wait: 60_000 });
const work = await checkpoints.open('resume', { value: struct({ done: u32 }), keepFor: 600_000 });
let done = (await work.get('progress', { fresh: true }))?.value.done ?? 0;
while (done < steps) {
  // Do the work of one step here. The step must be safe to repeat, because the program may be killed before the next
  // line records it.
  await work.set('progress', { done: ++done });
  console.log(`node ${checkpoints.nodeId}: step ${done}`);
}
await work.delete('progress');
