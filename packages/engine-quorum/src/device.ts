import {
  CsError,
  sameRing,
  type Client,
  type Cluster,
  type Infer,
  type Logger,
  type Outbox,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import type { Introduction } from './introduction.js';
import { NodeFlag } from './nodes.js';
import { DEVICE_SYNC_TIMEOUT_MS, DEVICE_TIMEOUT_MS } from './rules.js';
import { VoteResponse, type DevicePoll } from './votequorum-wire.js';
import type { Votes } from './votes.js';
import { DeviceOperation, DeviceRegistration, DeviceRename, Fn } from './wire.js';

const REGISTERED =
  NodeFlag.deviceRegistered | NodeFlag.deviceAlive | NodeFlag.deviceCastsVote | NodeFlag.deviceMasterWins;

/**
 * Represents this node's quorum device. The device is a client that registers and then polls regularly. Its votes count
 * for as long as it keeps polling.
 */
export class QuorumDevice {
  /** The name of the device, which is the same on all nodes. It is empty until a device registers. */
  name = '';
  /** Whether synchronisation is waiting for the device to poll with the id of the new ring. */
  awaited = false;
  /**
   * The client whose registration has been sent to the ring. It receives its response when the message is delivered.
   */
  private registering: Client | undefined;
  /** The client that polled most recently, or undefined once it has disconnected. */
  private poller: Client | undefined;
  private readonly timer: Timer;
  /**
   * Expires `timeout` after the last poll. It keeps running when a new ring restarts {@link timer} with `sync_timeout`.
   */
  private readonly pollTimer: Timer;

  constructor(
    private readonly votes: Votes,
    private readonly outbox: Outbox,
    private readonly sendNow: Cluster['multicast'],
    private readonly introduction: Introduction,
    private readonly logger: Logger,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.lose());
    this.pollTimer = timers.timer(() => this.loseIfDead());
  }

  get registered(): boolean {
    return this.has(NodeFlag.deviceRegistered);
  }

  /**
   * Prepares for a new ring. The vote that the device cast in the previous ring does not count, so it must poll again.
   */
  install(): void {
    this.awaited = this.registered && this.has(NodeFlag.deviceAlive);
    if (this.awaited) this.timer.start(this.votes.rules.device?.syncTimeout ?? DEVICE_SYNC_TIMEOUT_MS);
  }

  /**
   * Registers a device. Returns the result, or undefined if the response is sent later, on delivery of the
   * registration.
   */
  register(name: string, client: Client): CsError | undefined {
    if (!this.votes.rules.deviceAllowed) return CsError.ACCESS;
    if (name === '') return CsError.INVALID_PARAM;
    if (this.registered) return name === this.name ? CsError.OK : CsError.EXIST;
    if (this.registering) return CsError.TRY_AGAIN;
    const body = { operation: DeviceOperation.register, name };
    if (!this.sendNow(Fn.deviceRegistration, DeviceRegistration, body)) return CsError.TRY_AGAIN;
    this.registering = client;
    return undefined;
  }

  /**
   * Responds to the client when the ring delivers its registration, so competing registrations are decided in ring
   * order.
   */
  private confirm(name: string): void {
    const client = this.registering;
    if (this.registered || !client) return;
    this.registering = undefined;
    if (this.name === '') this.name = name;
    const fits = this.name === name;
    if (fits) {
      this.votes.self.flags |= NodeFlag.deviceRegistered;
      this.introduction.device();
      this.introduction.self();
    } else {
      this.logger.warn(`quorum device "${name}" may not register, because "${this.name}" is registered`);
    }
    client.respond(VoteResponse.status, fits ? CsError.OK : CsError.EXIST);
  }

  registrationDelivered(operation: number, name: string, own: boolean): void {
    if (operation === DeviceOperation.register) {
      if (own) this.confirm(name);
      else if (this.name === '') this.name = name;
    } else if (operation === DeviceOperation.unregister && !this.registeredAnywhere()) {
      this.name = '';
    }
  }

  renameDelivered(oldName: string, newName: string): void {
    if (oldName === this.name) this.name = newName;
  }

  unregister(name: string): CsError {
    const error = this.check(name);
    if (error !== CsError.OK) return error;
    this.timer.stop();
    this.awaited = false;
    this.votes.self.flags &= ~REGISTERED;
    this.introduction.self();
    this.outbox.send(Fn.deviceRegistration, DeviceRegistration, {
      operation: DeviceOperation.unregister,
      name,
    });
    return CsError.OK;
  }

  rename(oldName: string, newName: string): CsError {
    const error = this.check(oldName);
    if (error !== CsError.OK) return error;
    if (newName === '') return CsError.INVALID_PARAM;
    return this.sendNow(Fn.deviceRename, DeviceRename, { oldName, newName }) ? CsError.OK : CsError.TRY_AGAIN;
  }

  poll(poll: Infer<typeof DevicePoll>, client: Client): CsError {
    if (!this.votes.rules.deviceAllowed) return CsError.ACCESS;
    if (!this.registered) return CsError.NOT_EXIST;
    if (!sameRing(poll.ring, this.votes.ring)) return CsError.MESSAGE_ERROR;
    if (poll.name !== this.name) return CsError.INVALID_PARAM;
    this.mark(NodeFlag.deviceAlive, true, NodeFlag.deviceCastsVote, poll.castVote !== 0);
    const timeout = this.votes.rules.device?.timeout ?? DEVICE_TIMEOUT_MS;
    this.timer.start(timeout);
    this.pollTimer.start(timeout);
    this.poller = client;
    this.awaited = false;
    return CsError.OK;
  }

  setMasterWins(name: string, allow: boolean): CsError {
    if (!this.votes.rules.deviceAllowed) return CsError.ACCESS;
    const error = this.check(name);
    if (error !== CsError.OK) return error;
    this.votes.masterWins = allow;
    this.mark(NodeFlag.deviceMasterWins, allow);
    return CsError.OK;
  }

  disconnected(client: Client): void {
    if (this.registering === client) this.registering = undefined;
    if (this.poller === client) this.poller = undefined;
    if (!this.pollTimer.running) this.loseIfDead();
  }

  /**
   * Drops the device's vote if the client that polled has disconnected. The quorum server immediately gives a dead
   * device's vote to the other partition, so this node must not keep the vote for the longer `sync_timeout`.
   */
  private loseIfDead(): void {
    if (this.poller === undefined) this.lose();
  }

  private check(name: string): CsError {
    if (!this.registered) return CsError.NOT_EXIST;
    return name === this.name ? CsError.OK : CsError.INVALID_PARAM;
  }

  private lose(): void {
    this.awaited = false;
    if (!this.has(NodeFlag.deviceAlive)) return;
    this.logger.warn(`quorum device "${this.name}" timed out: it has stopped polling`);
    this.mark(NodeFlag.deviceAlive, false, NodeFlag.deviceCastsVote, false);
  }

  private has(flag: number): boolean {
    return (this.votes.self.flags & flag) !== 0;
  }

  private mark(flag: number, on: boolean, second = 0, secondOn = false): void {
    const { self } = this.votes;
    const before = self.flags;
    self.flags = (before & ~(flag | second)) | (on ? flag : 0) | (secondOn ? second : 0);
    if (self.flags !== before) this.introduction.self();
  }

  private registeredAnywhere(): boolean {
    return this.votes.nodes.members.some(({ flags }) => (flags & NodeFlag.deviceRegistered) !== 0);
  }
}
