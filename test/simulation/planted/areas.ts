import type { Area } from './bug.js';
import { checkpointBugs, operationBugs } from './bugs/checkpoints.js';
import { cutOffBugs } from './bugs/cut-off.js';
import { knetBugs } from './bugs/knet.js';
import { lockBugs } from './bugs/locks.js';
import { modelBugs } from './bugs/model.js';
import { replicationBugs } from './bugs/replication.js';
import { ringBugs } from './bugs/ring.js';
import { serviceBugs } from './bugs/service.js';

export const areas = {
  ring: { title: 'the ring', schedules: 'test/simulation/planted/schedules/ring.ts', bugs: ringBugs },
  leases: { title: 'leases', schedules: 'test/simulation/planted/schedules/cut-off.ts', bugs: cutOffBugs },
  knet: {
    title: 'the transport knet',
    schedules: 'test/simulation/planted/schedules/knet.ts',
    bugs: knetBugs,
  },
  replication: {
    title: 'replication',
    schedules: 'test/simulation/planted/schedules/invariants.ts',
    bugs: replicationBugs,
  },
  model: {
    title: 'the rules of epochs',
    schedules: 'test/survival/simulation/model/scripts.ts',
    bugs: modelBugs,
  },
  service: { title: 'the service layer', schedules: 'test/simulation/service/scripts.ts', bugs: serviceBugs },
  locks: { title: 'locks', schedules: 'packages/engine-locks/test/schedules/scripts.ts', bugs: lockBugs },
  checkpoints: {
    title: 'checkpoint tables',
    schedules: 'packages/engine-checkpoints/test/campaign/scripts.ts',
    bugs: checkpointBugs,
  },
  operations: {
    title: 'operations on nodes',
    schedules: 'packages/engine-checkpoints/test/operations/scripts.ts',
    bugs: operationBugs,
  },
} satisfies Record<string, Area>;
