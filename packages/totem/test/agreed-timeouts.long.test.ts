import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '@coterie/totem';
import { decodeJoin, PacketType } from '@coterie/totem/internal';
import { SickRing } from './sick-ring.js';
import { defaults } from './simulation.js';

type Settings = Partial<TotemSettings>;

const IDS = [1, 2, 3];
/** The bytes that the timeouts add to a commit token. */
const ADDITION = 16;

const withToken = (token: number): Settings => ({
  ...{ token, consensus: 1.2 * token, tokenWarning: 0 },
  ...{ tokenRetransmit: Math.trunc(token / 4.2), hold: Math.trunc(token / 5.5) },
});
const SHORT = withToken(1500);
const LONG = withToken(5000);
const hasTimeouts = (bytes: Uint8Array): boolean =>
  bytes[3] === PacketType.commitToken && Buffer.from(bytes).includes('Time');

/** Three nodes that begin with the same settings. */
class Trial {
  readonly ring: SickRing;

  constructor(private readonly common: Settings) {
    this.ring = new SickRing(1, 3, common);
    assert.ok(this.ring.timeToRing(IDS) < Infinity);
  }

  /** Changes the settings of these nodes, without letting time pass. */
  reload(settings: Settings, ...ids: NodeId[]): this {
    for (const nodeId of ids)
      this.ring.totem(nodeId).reconfigure({ ...defaults(3), ...this.common, ...settings, nodeId });
    return this;
  }

  /** Gives the nodes time to agree, and returns whether they have formed another ring. */
  settle(): boolean {
    const { sequence } = this.ring.totem(1).ring;
    this.ring.run(1100);
    const formed = this.ring.totem(1).ring.sequence;
    this.ring.run(3000);
    assert.equal(this.ring.totem(1).ring.sequence, formed, 'rings keep forming');
    return formed > sequence;
  }

  get tokens(): number[] {
    return IDS.map((id) => this.ring.totem(id).failureTimeouts.token);
  }

  /** Pauses a node until it is evicted. Returns how long that took, after checking that its lease has ended by then. */
  evict(id: NodeId): number {
    const { ring } = this;
    ring.strike(id, 'pause', 60_000);
    const time = ring.timeToRing(IDS.filter((other) => other !== id));
    assert.equal(ring.totem(id).lease, 0);
    return time;
  }

  /** Replaces the packets of a node, as if it ran other software. */
  rewrite(id: NodeId, change: (bytes: Uint8Array) => Uint8Array): this {
    const { world } = this.ring;
    world.filter = (from, to, bytes) => {
      const changed = from === id ? change(bytes) : bytes;
      if (changed !== bytes) world.schedule.after(0, () => world.nodes.get(to)!.receive(changed, from));
      return changed !== bytes;
    };
    return this;
  }

  gather(): this {
    this.ring.totem(1).gather('forced');
    this.ring.run(200);
    return this;
  }
}

describe('Ring members with unequal timeouts', () => {
  const differences: Record<string, [common: Settings, longer: Settings, lease: number]> = {
    token: [SHORT, LONG, 11_000],
    consensus: [SHORT, { consensus: 6000 }, 7500],
    heartbeat: [{ ...LONG, heartbeatFailuresAllowed: 1 }, { heartbeatFailuresAllowed: 0 }, 11_000],
    'token below a failure timeout': [{ ...withToken(500), failureTimeout: 3000 }, LONG, 3429],
  };
  for (const [what, [common, longer, lease]] of Object.entries(differences))
    for (const id of IDS)
      it(`honour the lease of node ${id}, which has a longer ${what}`, () => {
        const trial = new Trial(common).reload(longer, id);
        assert.equal(trial.settle(), true);
        const time = trial.evict(id);
        assert.ok(time > 0.75 * lease && time < lease + 200, `${time} ms`);
      });

  it('all use the longest token timeout and the longest consensus timeout', () => {
    const trial = new Trial(SHORT).reload({ token: 2000 }, 1).reload({ consensus: 4000 }, 2);
    trial.settle();
    for (const id of IDS)
      assert.deepEqual(trial.ring.totem(id).failureTimeouts, { token: 2000, consensus: 4000 });
  });

  it('return to the short timeouts without the node that had the long ones', () => {
    const trial = new Trial(SHORT).reload(LONG, 3);
    trial.settle();
    trial.evict(3);
    assert.deepEqual(trial.tokens.slice(0, 2), [1500, 1500]);
  });

  it('keep their own timeouts if any member forwards the commit token without the votes', () => {
    for (const id of IDS) {
      const trial = new Trial(SHORT).rewrite(id, (bytes) =>
        hasTimeouts(bytes) ? bytes.slice(0, -ADDITION) : bytes,
      );
      trial.gather().reload(withToken(2000), 2);
      assert.deepEqual(trial.tokens, [1500, 2000, 1500]);
      assert.equal(trial.settle(), false);
      assert.deepEqual(trial.gather().tokens, [1500, 2000, 1500]);
    }
  });

  it('send no votes in a ring with a node that ignores renewals, as corosync does', () => {
    const sendsVotes = (ignoresRenewals: boolean): boolean => {
      let found = false;
      new Trial(SHORT)
        .rewrite(2, (bytes) => {
          found ||= hasTimeouts(bytes);
          const view = new DataView(bytes.buffer, bytes.byteOffset);
          const isMarked =
            bytes[3] === PacketType.join && decodeJoin(view, 0, bytes.length).join?.grantsLeases;
          return ignoresRenewals && isMarked ? bytes.slice(0, -4) : bytes;
        })
        .gather();
      return found;
    };
    assert.deepEqual([sendsVotes(false), sendsVotes(true)], [true, false]);
  });

  it('ignore a result that is lower than their own vote', () => {
    const trial = new Trial(SHORT).rewrite(3, (bytes) => {
      if (!hasTimeouts(bytes)) return bytes;
      const lowered = Buffer.from(bytes);
      lowered.writeUInt32LE(30, lowered.length - 12);
      return lowered;
    });
    assert.deepEqual(trial.gather().tokens, [1500, 1500, 1500]);
  });
});

describe('A reload of the timeouts', () => {
  it('lengthens no lease before the others have agreed', () => {
    const trial = new Trial(SHORT).reload(LONG, 3);
    assert.ok(trial.evict(3) < 3500);
  });

  it('does not let the others evict a node before the agreed lease has ended', () => {
    assert.ok(new Trial(LONG).reload(SHORT, 1, 2).evict(3) > 9000);
  });

  it('keeps the hold of the token within the agreed timeout until the new ring forms', () => {
    const trial = new Trial(SHORT).reload(withToken(60_000), 1);
    trial.ring.followsReloads = false;
    assert.equal(trial.settle(), false);
  });

  it('shortens the failover once all nodes have it, and the leases that programs may still hold have ended', () => {
    const shortened = (): Trial => {
      const trial = new Trial(LONG).reload(SHORT, 1, 2);
      trial.settle();
      assert.deepEqual(trial.tokens, [5000, 5000, 5000]);
      trial.reload(SHORT, 3).settle();
      assert.deepEqual(trial.tokens, [1500, 1500, 1500]);
      return trial;
    };
    assert.ok(shortened().evict(3) > 6000);
    const later = shortened();
    later.ring.run(8000);
    assert.ok(later.evict(3) < 3500);
  });

  it('does not delay the failover of a ring whose timeouts have stayed the same', () => {
    assert.ok(new Trial(SHORT).gather().evict(3) < 3500);
  });

  it('forms no ring if the timeouts in force would stay the same', () => {
    assert.equal(new Trial(SHORT).reload({ windowSize: 100 }, ...IDS).settle(), false);
    const capped = new Trial({ failureTimeout: 3000 });
    assert.equal(capped.reload(withToken(4300), ...IDS).settle(), false);
    const outvoted = new Trial(SHORT).reload(LONG, 3);
    outvoted.settle();
    assert.equal(outvoted.reload(LONG, 1).reload(withToken(1000), 2).settle(), false);
  });

  it('takes effect at once on a ring of one node', () => {
    const totem = new SickRing(1, 1, SHORT).totem(1);
    totem.reconfigure({ ...defaults(1), ...LONG, nodeId: 1 });
    assert.equal(totem.failureTimeouts.token, 5000);
  });
});
