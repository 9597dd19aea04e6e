import {
  ClientRouter,
  CoterieError,
  CsError,
  type GroupListener,
  inject,
  type Owner,
  type ProcessGroupMember,
  type ProcessGroups,
  Timers,
} from '@coterie/sdk';
import { LocalLink, ServiceError, bytesFrom, isBusy, soonOn, type Soon } from '@coterie/sdk/client';
import { checkArgument } from '@coterie/sdk/portable';
import {
  ClientEvent,
  ClientRequest,
  Configuration,
  Deliver,
  Guarantee,
  Join,
  MAX_MESSAGE,
  McastRequestHead,
  PartialDeliver,
} from './client-messages.js';
import { Assembly } from './client/assembly.js';
import { encodeName } from './client/names.js';
import { unbounded } from './group-name.js';

const SERVICE = 2;
/** The pid with which plugins join a group. No real process has this pid. */
const PLUGIN_PID = 0;
const RETRY_MS = 100;
const MAX_UNSENT_BYTES = 16 * 1024 * 1024;

/** Provides process groups to other plugins. Each membership connects to the engine as a client, like a program. */
export class GroupsService {
  private readonly soon: Soon;

  constructor(
    @inject(ClientRouter) private readonly router: ClientRouter,
    @inject(Timers) private readonly timers: Timers,
  ) {
    this.soon = soonOn(timers);
  }

  forOwner(owner: Owner): ProcessGroups {
    return { join: async (group, listener) => this.join(owner, group, boundTo(owner, listener)) };
  }

  private async join(owner: Owner, group: string, listener: GroupListener): Promise<ProcessGroupMember> {
    const name = encodeName(group);
    for (let delay = 0; ; delay = RETRY_MS) {
      await this.pause(owner, delay);
      try {
        return await new Membership(this.router, this.soon, owner, listener).join(name, group);
      } catch (error) {
        if (!isBusy(error)) throw error;
      }
    }
  }

  /**
   * Waits for the given time. If the owner ends first, the promise never settles. Rejecting it would cause a busy loop
   * in a caller that joins again after every error.
   */
  private pause(owner: Owner, milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.timers.timer(() => {
        cancel();
        resolve();
      });
      timer.start(milliseconds);
      const cancel = owner.onEnd(() => timer.stop());
    });
  }
}

function boundTo(owner: Owner, listener: GroupListener): GroupListener {
  checkArgument('listener', listener, 'object');
  for (const name of ['message', 'members', 'ended'] as const)
    if (listener[name]) checkArgument(name, listener[name], 'function');
  const where = 'a listener of a group';
  return {
    message: owner.bind(where, (data, from) => listener.message?.(data, from)),
    members: owner.bind(where, (members) => listener.members?.(members)),
    ended: owner.bind(where, (reason) => listener.ended?.(reason)),
  };
}

class Membership implements ProcessGroupMember {
  private readonly link: LocalLink;
  private readonly assembly = new Assembly();
  private readonly disown: () => void;
  private isOver = false;
  /** Rejects the promise of `join` if the connection ends before the engine has responded. */
  private failJoin: ((reason: Error) => void) | undefined;

  constructor(router: ClientRouter, soon: Soon, owner: Owner, listener: GroupListener) {
    const link = (this.link = new LocalLink(router, SERVICE, soon, (reason) => {
      if (this.failJoin !== undefined) this.failJoin(reason);
      else if (!this.isOver) listener.ended?.(reason);
      this.isOver = true;
      this.disown();
    }));
    this.disown = owner.onEnd(() => this.close());
    const deliver = (data: Uint8Array, nodeId: number, pid: number): void => {
      if (!this.isOver) listener.message?.(data, { nodeId, pid });
    };
    link.on(ClientEvent.DELIVER, Deliver, ({ data, nodeId, pid }) => deliver(data, nodeId, pid));
    link.on(ClientEvent.PARTIAL_DELIVER, PartialDeliver, (fragment) => {
      const whole = this.assembly.add(fragment);
      if (whole !== undefined) deliver(whole, fragment.nodeId, fragment.pid);
    });
    link.on(ClientEvent.CONFIGURATION, Configuration, ({ members, left }) => {
      for (const process of left) this.assembly.drop(process);
      if (!this.isOver) listener.members?.(members.map(({ nodeId, pid }) => ({ nodeId, pid })));
    });
  }

  /** @param name the group's name as the engine stores it, with one character per byte */
  join(name: string, group: string): Promise<this> {
    return new Promise((resolve, reject) => {
      this.failJoin = reject;
      this.link.ask(
        ClientRequest.JOIN,
        Join,
        { group: unbounded(name), pid: PLUGIN_PID, flags: 0 },
        (error) => {
          this.failJoin = undefined;
          if (error === CsError.OK) return resolve(this);
          this.leave();
          reject(refused(error, group));
        },
      );
    });
  }

  send(message: Uint8Array): void {
    const data = bytesFrom('data', message);
    if (this.isOver)
      throw new CoterieError('COTERIE_E_CLIENT_CLOSED', 'the plugin is no longer in the group');
    if (data.length > MAX_MESSAGE)
      throw new CoterieError(
        'COTERIE_E_CLIENT_TOO_BIG',
        `a message has ${data.length} bytes, and the limit is ${MAX_MESSAGE}`,
      );
    if (this.link.unsentBytes >= MAX_UNSENT_BYTES)
      throw new CoterieError(
        'COTERIE_E_CLIENT_OVERFLOW',
        `${MAX_UNSENT_BYTES} bytes wait to be sent to the group`,
      );
    this.link.send(
      ClientRequest.MCAST,
      McastRequestHead,
      { guarantee: Guarantee.AGREED, length: data.length },
      data,
    );
  }

  leave(): void {
    this.disown();
    this.close();
  }

  private close(): void {
    this.isOver = true;
    this.link.close();
  }
}

function refused(error: number, group: string): ServiceError {
  return new ServiceError('COTERIE_E_CLIENT_REQUEST', error, `join ${group}`);
}
