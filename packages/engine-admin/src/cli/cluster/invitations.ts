import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { CoterieError } from '@coterie/sdk';
import { HANDSHAKE_TIMEOUT, PskServer } from '../../psk.js';
import { applicantOf, type Applicant } from './applicant.js';
import { Conversation } from './conversation.js';
import { refusal } from './refusal.js';
import { fingerprintOf, formatToken, newToken, type Token } from './token.js';

/** What a join does to the cluster. Both steps can be repeated. */
export interface Admission {
  /** Lists the machine without a vote on all nodes. */
  list(applicant: Applicant): Promise<{ readonly node: number; readonly text: string; readonly key: Buffer }>;
  /** Gives the running node its vote. */
  promote(node: number): Promise<void>;
}

export interface Offer {
  readonly address: string;
  readonly port: number;
  readonly count: number;
  /** Milliseconds. */
  readonly lifetime: number;
  readonly fingerprint: string;
}

interface Invitation {
  readonly token: Token;
  /** The first machine that got the key with it. Only that one may repeat an interrupted join. */
  holder?: { readonly identity: string; readonly socket: TLSSocket };
}

/** Milliseconds in which a joining machine stops an earlier daemon, starts its own, and loads the state. */
const START_TIMEOUT = 240_000;
/** Milliseconds for which a daemon that has just started may need the port itself: see offers.ts. */
const PORT_TIMEOUT = 15_000;

/** Listens until all its invitations are used, expired or withdrawn. They exist only in memory. */
export class Invitations {
  readonly tokens: string[] = [];
  /** Resolves when the port is closed, and the last connection. */
  readonly closed: Promise<unknown>;
  private readonly open = new Map<string, Invitation>();
  private readonly shown = new WeakMap<TLSSocket, Invitation>();
  private readonly listener: PskServer;
  private expiry: NodeJS.Timeout | undefined;
  /** One join at a time: the file must not change between its delivery and the start of the new daemon. */
  private turn: Promise<void> = Promise.resolve();

  private constructor(private readonly admission: Admission) {
    const pskCallback = (socket: TLSSocket, id: string): Buffer | null => {
      const invitation = this.open.get(id);
      if (invitation !== undefined) this.shown.set(socket, invitation);
      return invitation?.token.secret ?? null;
    };
    this.listener = new PskServer(pskCallback, (socket) => void this.serve(socket));
    this.closed = new Promise((resolve) => this.listener.server.once('close', resolve));
  }

  static async offer(
    { address, port, count, lifetime, fingerprint }: Offer,
    admission: Admission,
  ): Promise<Invitations> {
    const invitations = new Invitations(admission);
    const { open, tokens } = invitations;
    const { server } = invitations.listener;
    await listen(server, address, port);
    const bound = server.address() as AddressInfo;
    while (open.size < count) {
      const token = newToken(bound.address, bound.port, fingerprint);
      if (open.has(token.id)) continue;
      open.set(token.id, { token });
      tokens.push(formatToken(token));
    }
    invitations.expiry = setTimeout(() => invitations.withdraw(), lifetime);
    return invitations;
  }

  /** A machine that has the key already may finish its join. */
  withdraw(): void {
    clearTimeout(this.expiry);
    this.open.clear();
    this.listener.close();
  }

  private async serve(socket: TLSSocket): Promise<void> {
    using peer = new Conversation(socket);
    try {
      const applicant = applicantOf(await peer.receive(HANDSHAKE_TIMEOUT));
      const identity = [socket.remoteAddress, applicant.name, ...applicant.addresses].join(' ');
      const invitation = this.shown.get(socket);
      // After a power loss the earlier connection is still open here, and has the turn.
      if (invitation?.holder?.identity === identity) invitation.holder.socket.destroy();
      const admitted = this.turn.then(() => this.admit(peer, invitation, identity, applicant));
      this.turn = admitted.catch(() => undefined);
      await admitted;
    } catch (error) {
      peer.send({ error: (error as Error).message, code: (error as CoterieError).code });
    }
  }

  private async admit(
    peer: Conversation,
    invitation: Invitation | undefined,
    identity: string,
    applicant: Applicant,
  ): Promise<void> {
    if (peer.socket.destroyed) return;
    const valid = invitation?.holder
      ? invitation.holder.identity === identity
      : this.open.has(invitation?.token.id ?? '');
    if (invitation === undefined || !valid)
      throw new CoterieError(
        'COTERIE_E_INVITATION',
        'the invitation has expired, or another machine has used it',
      );
    const { node, text, key } = await this.admission.list(applicant);
    if (fingerprintOf(key) !== invitation.token.fingerprint)
      throw new CoterieError(
        'COTERIE_E_INVITATION',
        'the key of the cluster has changed since the invitation: run "coterie cluster invite" again',
      );
    invitation.holder = { identity, socket: peer.socket };
    peer.send({ node, text, key: key.toString('base64') });
    const { ready } = await peer.receive(START_TIMEOUT);
    if (ready !== true) throw refusal('the joining machine has not reported that it is ready');
    await this.admission.promote(node);
    this.open.delete(invitation.token.id);
    if (this.open.size === 0) this.withdraw();
    peer.send({ joined: true });
  }
}

async function listen(server: Server, address: string, port: number): Promise<void> {
  for (const deadline = performance.now() + PORT_TIMEOUT; ; await delay(200)) {
    try {
      return void (await once(server.listen(port, address), 'listening'));
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code === 'EADDRINUSE' && performance.now() < deadline) continue;
      throw refusal(
        `cannot listen on TCP port ${port} of ${address} (${code}): choose another with --port`,
        cause,
      );
    }
  }
}
