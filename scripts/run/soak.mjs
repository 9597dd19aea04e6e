/** `npm run soak -- [infiniband] [OPTION...]` watches the resources of nodes under load: see test/soak/README.md. */
import { runNamed } from './run-named.mjs';

process.exitCode = await runNamed({
  cluster: ['node', 'test/dist-test/soak/main.js'],
  infiniband: ['test/deployment/infiniband/run', 'node', 'test/dist-test/deployment/infiniband/soak.js'],
});
