import {
  struct,
  u32,
  value,
  type Cluster,
  type Database,
  type Logger,
  type NodeId,
  type Synchroniser,
  type ViewChange,
} from '@coterie/sdk';

/** Milliseconds without a token after which a ring of programs alone looks for lost members. */
export const SHORT_TOKEN = 400;

/** Its sender is a program that has no timeout of its own. */
export const HELLO = 0;
export const Hello = struct({ token: u32 });

/**
 * Programs notice the loss of a member sooner than daemons do. But all members of a ring need the same timeout, or one that is cut
 * off would go on leading while the others have a new leader. So a program follows the members that have a timeout of their own.
 * Who is who becomes known in the synchronisation, and until then the timeout stays as it is.
 */
export class TokenTimeout implements Synchroniser {
  private readonly programs = new Set<NodeId>();
  private readonly configured: boolean;
  /** Members that have a timeout of their own, and have not told it. */
  private untold: readonly NodeId[] = [];
  private warned = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly database: Database,
    private readonly log: Logger,
  ) {
    this.configured = database.get('totem.token') !== undefined;
  }

  start(): void {
    if (!this.configured) this.use(SHORT_TOKEN);
  }

  viewChanged({ joined, left }: ViewChange): void {
    // An idle ring whose first node holds the token for longer than this one waits forms again and again.
    if (joined.length + left.length > 0 || this.untold.length === 0 || this.warned) return;
    this.warned = true;
    this.log.warn(
      `COTERIE_W_MEMBER_TOKEN: the ring has formed again with the same members, and node ${this.untold.join(', ')} does not tell ` +
        'its token timeout. If its corosync.conf sets totem.token, give join the same: settings: { totem: { token } }.',
    );
  }

  init(): void {
    this.programs.clear();
  }

  process(): 'done' | 'again' {
    return this.configured || this.cluster.multicast(HELLO, Hello, { token: SHORT_TOKEN }) ? 'done' : 'again';
  }

  activate(): void {
    this.adjust();
  }

  abort(): void {
    // The next round asks again.
  }

  hello(from: NodeId): void {
    this.programs.add(from);
    // Members of the first release say it after the synchronisation.
    if (!this.cluster.synchronising) this.adjust();
  }

  private adjust(): void {
    if (this.configured) return;
    const others = this.cluster.view.members.filter((node) => !this.programs.has(node));
    const told = others
      .map((node) => this.database.get(`runtime.ring.token.${node}`)?.value)
      .filter((token) => typeof token === 'number');
    // Daemons have the same file, so one that tells speaks for all.
    this.untold = told.length > 0 ? [] : others;
    this.use(others.length === 0 ? SHORT_TOKEN : told.length > 0 ? Math.max(...told) : undefined);
  }

  /** @param token undefined: the default of corosync */
  private use(token: number | undefined): void {
    const { database } = this;
    if (database.get('totem.token')?.value === token) return;
    database.change(() => {
      if (token === undefined) {
        database.delete('totem.token');
        database.delete('totem.token_coefficient');
      } else {
        database.set('totem.token', value.u32(token));
        // By default, each further node adds 650 ms.
        database.set('totem.token_coefficient', value.u32(0));
      }
    });
  }
}
