export { Args, Flags } from '@oclif/core';
// So that the compiler can name the types of a plugin's `args` and `flags`, although the plugin does not depend on
// oclif.
export type { Arg, BooleanFlag, CustomOptions, OptionFlag } from '@oclif/core/interfaces';
export { Command, DaemonCommand, NOT_QUORATE, checkLength, numberArg } from './command.js';
export type { DoctorCheck, DoctorContext, Examined, Finding } from './doctor.js';
export { EventLines, times } from './event-lines.js';
export { explainErrors } from './explain-errors.js';
export { unlessHung, type Probe } from './hang.js';
export { interruption } from './interruption.js';
export { isRunning } from './local-nodes.js';
export { readerGone } from './output.js';
export { columns, paint } from './paint.js';
export { printable } from '@coterie/sdk/portable';
export { divideAtDashes, launchCode } from './program-line.js';
export { runningCluster, type RunningCluster } from './running-cluster.js';
export { machineService, type Service } from './service.js';
