import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ROOT_URL } from '@coterie/test-support';

/** What version 0.1.0 exported, by entry. Never remove a name: plugins and programs import it. */
const released: Readonly<Record<string, string>> = {
  '@coterie/sdk': `
    Adjusted BEHIND CHANNEL_FD CHANNEL_LIMIT Client ClientFile ClientFiles ClientRouter Clients Clock Cluster
    Codec Config ConfigurationFile ConfiguredNode Connection CoterieError Counted Counter Counters CsError
    Database DatabaseChange DatabaseValue Decoded Delivery DeliveryHandler EVENT_QUEUE_LIMIT Engine
    EngineIdentity EngineOptions ErrorCode FailurePolicy Field FrontEnd Infer Injectable InjectedParameter
    LastWriter LinkStatus Logger Member NodeId Nodelist PacketBatch Padding Peer PeerCredentials PeerStatus
    Plugin PluginDefinition ProcessEnd ProcessGroup ProcessIdentity ProcessListener Processes ProgramToStart
    Provision QuorumControl Random ReloadReport ReplicatedState Request RequestHandler RequestOptions RingId
    ServiceEngine Slab SlabPool Storage StructValue SyncDelivery SyncView Synchroniser Timer Timers Token
    TotemTransportSettings Transport TransportClass TransportContext TransportEvents ValueType View array
    boundedBytes boundedString bytes csErrorName cstring definePlugin deliveryHandlers empty engineIdentity
    errors f32 f64 formatRing i16 i32 i64 i8 inject injectedParameters list message packed padding raw replicate
    requestHandlers rest safeU64 sameRing slot struct token u16 u32 u64 u8 value`,
  '@coterie/sdk/client': `
    CallOptions ConnectOptions Connection ERROR_AT EVENT EventOptions FrameReader HELLO_ID Hello ID_AT KIND_AT
    REQUEST_HEADER RESPONSE RESPONSE_HEADER SIZE_AT SOCKET_NAME STREAM_VERSION ServiceError SystemProcesses
    SystemProcessesOptions Welcome connect defaultRunDir`,
  '@coterie/sdk/json': `
    json`,
  '@coterie/sdk/manifest': `
    Manifest ManifestService manifestSchema validateManifest`,
  '@coterie/sdk/transport': `
    AddressBook BROADCAST_ADDRESS Complaints EVERY_PEER Family OwnEnd Resolve ResolvedMember SelfDelivery
    SendQueue Tally automaticGroup isGroup ownEnd resolveByHost resolveOwn`,
  '@coterie/engine-cpg/client': `
    Change ChangeReason ConfigurationEvent CpgClient CpgConnectOptions DeliverEvent Group GroupEvent
    GroupHandlers JoinOptions Process RingEvent`,
  '@coterie/engine-quorum/client': `
    Explanation QuorumChange QuorumClient QuorumClientOptions QuorumState VoteInfo`,
  '@coterie/engine-confdb/client': `
    ConfdbClient ConfdbClientOptions TrackOptions`,
  '@coterie/engine-confdb/objects': `
    ConfdbObject ObjectChange ObjectClient ObjectClientOptions ObjectTrackOptions`,
  '@coterie/engine-sam/client': `
    Health Outcome ProgramEntry ProgramTerms RegisterTerms SamClient SamClientOptions Status SuperviseOptions
    Supervised Supervisor Terms defaultTerms exitCode register supervise`,
  '@coterie/engine-cfg/client': `
    CfgClient CfgClientOptions Link NodeReport NodeState ReloadResult ShutdownKind ShutdownQuestion`,
  '@coterie/testkit': `
    Address Answer Behaviour CampaignOptions Change Checker ClientHappening ClusterOptions Coverage CpgProgram
    CutHappening DaemonChecker DeliveryChecker Demand EngineSubject ExhaustiveOutcome Failure Fault Figures
    Frame GroupChecker Happening LivenessChecker Loss Machine MembershipChecker Outcome OutsideHappening
    PacketKind Plan Pool PoolOptions Prng Property QuorumChecker QuorumProgram RecordedOptions RecordedOutcome
    RecordedViolation Report RestChecker Results ResultsData RingIdDamage Run Script SectionSettings Setting
    Settings ShrinkOptions Shrunk SimulatedClient SimulatedCluster SimulatedDisk SimulatedNetwork SimulatedNode
    SimulatedPlugin SimulatedProgram SimulatedPrograms Step Talk Trace TraceEvent TransportSubject Violation
    WaitForAllChecker WorkerMessage allExhaustive checkRecorded classicPlugins cluster decodeScript
    describeFault describeRun describeScript engineConformance exhaustiveNames exhaustiveScenarios formatEvent
    impossible mergeTraces pluginIn properties readTrace ringEvents ringStates runCampaign runNamed runSchedule
    runScript shrink transportConformance`,
};

/** The pages in docs/api are generated from the build, and another test compares them with it. */
describe('A released entry exports what it exported', () => {
  for (const [entry, names] of Object.entries(released)) {
    it(entry, () => {
      const exported = exportsOf(entry);
      const gone = names.split(/\s+/).filter((name) => name !== '' && !exported.has(name));
      assert.deepEqual(gone, []);
    });
  }
});

function exportsOf(entry: string): ReadonlySet<string> {
  const [, ...names] = entry.split('/');
  const page = new URL(`docs/api/${names[0] === 'sdk' ? names.join('-') : names[0]}.md`, ROOT_URL);
  const [, text = ''] = readFileSync(page, 'utf8').split(`\n## ${entry}\n`);
  // Below that line are types that nobody can import.
  const [own = ''] = text.split(/^(?:## |Not exported)/m);
  const declarations = own.matchAll(
    /^export (?:declare )?(?:abstract )?(?:class|interface|type|function|const) (\w+)/gm,
  );
  return new Set(Array.from(declarations, ([, name = '']) => name));
}
