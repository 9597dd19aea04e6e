import {
  type Client,
  Cluster,
  ConfigurationEditor,
  CsError,
  Database,
  Delivery,
  empty,
  type Engine,
  formatRing,
  type Infer,
  inject,
  type NodeId,
  Outbox,
  Request,
  sameRing,
  ServiceEngine,
  type Synchroniser,
  type SyncView,
  Timers,
} from '@coterie/sdk';
import { isAdministrator } from '@coterie/sdk/host';
import { Reload, type ClusterReload } from './cluster-reload.js';
import { KeyReceiver } from './key-receiver.js';
import { KeyRotation } from './key-rotation.js';
import {
  Check,
  KeyAnswer,
  KeyStep,
  Present,
  ReloadAnswer,
  ReloadMessage,
  ReloadRequest,
  ReloadResponse,
  RotationAnswer,
  Verdict,
} from './reload-wire.js';

/** The first phase of a reload, and the rotation of the key, which only Coterie nodes have. */
@ServiceEngine({ name: 'reload', service: 72 })
export class ReloadEngine implements Engine {
  readonly sync: Synchroniser;
  private readonly present: Presence;
  private readonly rotation: KeyRotation;
  private readonly receiver: KeyReceiver;
  private readonly outbox: Outbox;
  /** The members of the ring in which this node has last had the files checked. */
  private asked: readonly NodeId[] = [];

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Reload) private readonly reload: ClusterReload,
    @inject(Outbox) ordered: Outbox,
    @inject(Timers) timers: Timers,
    @inject(ConfigurationEditor, { optional: true }) editor?: ConfigurationEditor,
    @inject(Database, { optional: true }) private readonly database?: Pick<Database, 'get'>,
  ) {
    const { duringSync: outbox } = (this.outbox = ordered);
    const send = (step: KeyStep): void => ordered.send(ReloadMessage.keyStep, KeyStep, step);
    this.rotation = new KeyRotation(cluster, reload, send, timers);
    this.receiver = new KeyReceiver(cluster.nodeId, editor);
    this.sync = this.present = new Presence(cluster, reload, () => {
      this.rotation.ringChanged();
      this.receiver.ringChanged();
    });
    reload.messages = {
      check: (round) => outbox.send(ReloadMessage.check, Check, { round }),
      verdict: (asker, round, report) =>
        outbox.send(ReloadMessage.verdict, Verdict, { asker, round, report }),
    };
  }

  @Request(ReloadRequest.reload, empty, { flowControl: true })
  onReload(_: undefined, client: Client): void {
    this.reload.begin((error, nodes, files) => {
      // An error in a file is part of the result. The request fails only if there was no result at all.
      const hasResult = error === CsError.OK || nodes.some(({ errors }) => errors.length > 0);
      if (!hasResult) return client.respond(ReloadResponse.reload, error);
      const notice = files === undefined ? [] : this.formerTimeouts(files.differences);
      const result = {
        applied: error === CsError.OK,
        nodes: nodes.map((each) =>
          each.node === this.cluster.nodeId ? { ...each, warnings: [...each.warnings, ...notice] } : each,
        ),
        ...files?.summary(this.asked),
      };
      client.respond(ReloadResponse.reload, CsError.OK, ReloadAnswer, { result });
    });
  }

  /** Returns a line that says when shorter timeouts will also shorten a failover, unless they do so already. */
  private formerTimeouts(differences: readonly string[]): string[] {
    const until = this.database?.get('runtime.ring.former_timeouts_until')?.value;
    // While a node keeps the longer timeout, the ring keeps it too.
    if (until === undefined || differences.some((line) => line.includes('totem.token'))) return [];
    const time = new Date(Number(until)).toISOString().replace(/\.\d+/, '');
    return [
      `Until about ${time}, a failover can take as long as with the former timeouts, because locks may still count on them.`,
    ];
  }

  @Request(ReloadRequest.rotateKey, empty, { flowControl: true })
  onRotateKey(_: undefined, client: Client): void {
    if (!isAdministrator(client)) return client.respond(ReloadResponse.rotateKey, CsError.ACCESS);
    const begun = this.rotation.begin((failures) =>
      client.respond(ReloadResponse.rotateKey, CsError.OK, RotationAnswer, failures),
    );
    if (!begun) client.respond(ReloadResponse.rotateKey, CsError.TRY_AGAIN);
  }

  @Delivery(ReloadMessage.keyStep, KeyStep)
  onKeyStep(message: KeyStep, asker: NodeId): void {
    const { round, step } = message;
    void this.receiver.take(message, asker).then((outcome) => {
      if (step !== 'cancel')
        this.outbox.send(ReloadMessage.keyAnswer, KeyAnswer, { ...outcome, asker, round, step });
    });
  }

  @Delivery(ReloadMessage.keyAnswer, KeyAnswer)
  onKeyAnswer(answer: KeyAnswer, from: NodeId): void {
    if (answer.asker === this.cluster.nodeId) this.rotation.answered(from, answer);
  }

  @Delivery(ReloadMessage.present, Present)
  onPresent({ ring }: Infer<typeof Present>, from: NodeId): void {
    this.present.receive(ring, from);
  }

  @Delivery(ReloadMessage.check, Check)
  onCheck({ round }: Infer<typeof Check>, from: NodeId): void {
    const { ring, members } = this.cluster.view;
    if (from === this.cluster.nodeId) this.asked = members;
    void this.reload.check(from, round, `${formatRing(ring)} ${from} ${round}`);
  }

  @Delivery(ReloadMessage.verdict, Verdict)
  onVerdict({ asker, round, report }: Infer<typeof Verdict>, from: NodeId): void {
    if (asker === this.cluster.nodeId) this.reload.verdict(from, round, report);
  }
}

/** Tells the other members that this node takes part. A ring may also have corosync nodes, which do not. */
class Presence implements Synchroniser {
  private view: SyncView | undefined;
  private said = false;
  private nodes: NodeId[] = [];

  constructor(
    private readonly cluster: Cluster,
    private readonly reload: ClusterReload,
    private readonly ringChanged: () => void,
  ) {}

  init(view: SyncView): void {
    this.view = view;
    this.said = false;
    this.nodes = [];
    this.reload.ringChanged();
    this.ringChanged();
  }

  process(): 'done' | 'again' {
    const { view } = this;
    if (view !== undefined && !this.said)
      this.said = this.cluster.multicast(ReloadMessage.present, Present, { ring: view.ring });
    return this.said ? 'done' : 'again';
  }

  activate(): void {
    this.reload.synchronised(this.nodes);
  }

  abort(): void {
    this.view = undefined;
  }

  /** Ignores late messages of an aborted round, which name another ring. */
  receive(ring: Infer<typeof Present>['ring'], from: NodeId): void {
    if (this.view !== undefined && sameRing(ring, this.view.ring)) this.nodes.push(from);
  }
}
