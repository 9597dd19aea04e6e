import { CoterieError, type Logger, type NodeId } from '@coterie/contract';
import type { EngineOffer } from '../offer.js';
import { OLDEST_RELEASE, TOO_OLD } from '../oldest-release.js';

/** After this time a refused node is tried again, in case it was upgraded and its goodbye was lost. */
const RETRY_MS = 60_000;

/**
 * Parts with ring members whose release is too old. They cannot be told to leave, so this node either stops, if it is
 * the newcomer, or forms its rings without them.
 */
export class OldMembers {
  /** Whether this node has been part of a running cluster: together with another node, or with a quorum of its own. */
  private hasServed = false;
  /** The last error for each node, which a retry does not repeat. */
  private readonly logged = new Map<NodeId, string>();

  constructor(
    private readonly offer: EngineOffer,
    private readonly log: Logger,
    private readonly gather: (why: string) => void,
  ) {}

  synchronised(): void {
    const { members } = this.offer.state.view;
    this.hasServed ||= members.length > 1;
    for (const node of members) this.logged.delete(node);
  }

  /** @param old what each of these members runs */
  refuse(old: ReadonlyMap<NodeId, string>): void {
    const { totem, state, timers, fail } = this.offer;
    const texts = [...old].map(([node, runs]) => `node ${node} runs ${runs}`);
    const why = `${texts.join(', and ')}; upgrade ${old.size > 1 ? 'them' : 'it'} to ${OLDEST_RELEASE} first`;
    // A refused node that is still running must not stop the nodes of the majority when they restart.
    const meetsCluster = 2 * (state.view.members.length - 1) >= state.nodes.length;
    const stops = meetsCluster && !this.hasServed && state.quorateIn === 0;
    if (!stops && [...old.keys()].some((node) => this.logged.get(node) !== why))
      this.log.error(why, { code: TOO_OLD });
    // The ring is still delivering a message.
    const part = timers.timer(() => {
      if (stops) return fail(new CoterieError(TOO_OLD, why));
      for (const node of old.keys()) {
        this.logged.set(node, why);
        totem.refuse(node, RETRY_MS);
      }
      this.gather(why);
    });
    part.start(0);
  }
}
