/** What only the command `coterie` itself needs. It may change in any release. */
export { errorCode } from './command.js';
export { runDirOf, type DaemonChoice } from './daemon.js';
export { stamp } from './event-lines.js';
export { outputFailed, outputWritten } from './output.js';
export { claim, projectAt, runningCluster, workFolder, type RunningCluster } from './running-cluster.js';
export { machineService, type Service, type ServiceHost } from './service.js';
export { withCause } from './unreachable.js';
export { isRunning } from './local-nodes.js';
// The bundle of the CLI takes oclif from here: see scripts/build/libraries.mjs.
export { Args, Command, Flags, Help, Plugin, run, settings } from '@oclif/core';
