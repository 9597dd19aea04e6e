export type { Checker, Report, Violation } from './check/checker.js';
export { CutOffChecker, type Circumstances } from './check/cut-off-checker.js';
export { DaemonChecker } from './check/daemon-checker.js';
export { DeliveryChecker } from './check/delivery-checker.js';
export { GroupChecker } from './check/group-checker.js';
export { LivenessChecker } from './check/liveness-checker.js';
export { MembershipChecker } from './check/membership-checker.js';
export { properties, type Property } from './check/properties.js';
export { QuorumChecker } from './check/quorum-checker.js';
export * from './check/recorded.js';
export { RestChecker } from './check/rest-checker.js';
export { StabilityChecker } from './check/stability-checker.js';
export { WaitForAllChecker } from './check/wait-for-all-checker.js';
export type { ActionRun, FakeAction, SimulatedActions } from './simulation/actions.js';
export * from './simulation/client.js';
export * from './simulation/cluster.js';
export { CpgProgram } from './simulation/cpg-program.js';
export type { SimulatedHttp } from './simulation/http.js';
export { QuorumProgram } from './simulation/quorum-program.js';
export type { SectionSettings, Settings } from './simulation/configuration.js';
export type { RingIdDamage, SimulatedDisk } from './simulation/disk.js';
export type { SimulatedBackup, SimulatedFolder } from './simulation/folder.js';
export type { Loss, PacketKind, SimulatedNetwork } from './simulation/network.js';
export type { SocketTransport, TransportPorts } from './simulation/socket-transport.js';
export { SimulatedSealer } from './simulation/sealer.js';
export { socketTransports, type SocketTransportName } from './simulation/socket-transports.js';
export type { Line, LineConditions, Route } from './simulation/line.js';
export type { NetworkInterface } from './simulation/interface.js';
export type { SimulatedNode } from './simulation/node.js';
export { classicPlugins, locksPlugin, type SimulatedPlugin } from './simulation/plugins.js';
export { type Behaviour, SimulatedProgram, SimulatedPrograms } from './simulation/programs.js';
export { Prng } from './simulation/prng.js';
export * from './trace/event.js';
export { formatEvent } from './trace/format.js';
export { mergeTraces } from './trace/merge.js';
export { readTrace } from './trace/read.js';
export { Trace } from './trace/trace.js';
export * from './campaign/campaign.js';
export * from './campaign/results.js';
export { decodeScript } from './campaign/schemas.js';
export { shrink, type ShrinkOptions, type Shrunk } from './campaign/shrink.js';
export { describeRun } from './campaign/describe.js';
export { Pool, type Answer, type PoolOptions, type WorkerMessage } from './campaign/pool.js';
export * from './campaign/exhaustive.js';
export { runSchedule, runScript, type Outcome, type RunOptions } from './campaign/schedule.js';
export { watchCutOff } from './campaign/watch-cut-off.js';
export type { Run } from './campaign/run.js';
export {
  describeScript,
  type Script,
  type Setting,
  type Step,
  type Talk,
  type Traffic,
} from './campaign/script.js';
export { parseScheduleName, scheduleName } from './campaign/schedule-name.js';
export { describeFault, type Fault } from './campaign/fault.js';
export { Coverage, impossible, ringEvents, ringStates } from './trace/coverage.js';
export type { Plan } from './campaign/plan.js';
export type { DefinitionSubject } from './conformance/definition-subject.js';
export type { Demand } from './conformance/demand.js';
export { engineConformance, type EngineSubject } from './conformance/engine.js';
export { pluginIn, type PluginContext } from './conformance/package-under-test.js';
export { transportConformance, type TransportSubject } from './conformance/transport.js';
