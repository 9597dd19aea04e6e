import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import type { Cluster, HeldLock, Locks, ProcessLease, Processes } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support/manual-time';
import { RecordedLog } from '@coterie/test-support/recorded-log';
import { Lease } from '../dist/lease.js';
import { Probation } from '../dist/singleton/probation.js';
import { Role } from '../dist/singleton/ring-messages.js';
import { Roster } from '../dist/singleton/roster.js';
import { Singleton } from '../dist/singleton/singleton.js';
import { GRACE_MS, TAKEOVER_DELAY_MS } from '../dist/singleton/timing.js';
import { Supervision } from '../dist/supervision/supervision.js';
import { defaultTerms } from '../dist/supervision/terms.js';

const NAME = 'web';
const LEASE_MS = 800;
const RETRY_MS = 5000;

/** A request for the lock, which the test answers. */
interface Request {
  readonly signal: AbortSignal;
  grant(lock: HeldLock): void;
  refuse(error: Error): void;
  isReleased: boolean;
}

/** A process that ends only when the test says so. */
interface Run {
  readonly fence: string | undefined;
  readonly signals: string[];
  lease: ProcessLease | undefined;
  exit(code: number): void;
}

/** One node with the real supervision, lease, roster and probation. The test plays the locks and the kernel. */
class Node {
  readonly time = new ManualTime();
  readonly log = new RecordedLog();
  readonly roster = new Roster();
  readonly requests: Request[] = [];
  readonly runs: Run[] = [];
  readonly roles: number[] = [];
  confirmedEnds = 0;
  dependency: string | undefined;
  readonly lease = new Lease(
    this.time,
    this.time,
    () => LEASE_MS,
    () => undefined,
  );
  readonly probation: Probation = new Probation({ quorate: true } as Cluster, this.time, () =>
    this.singleton.reconsider(),
  );

  private readonly locks: Locks = {
    request: (_, work, options) =>
      new Promise((resolve, reject) => {
        const request: Request = {
          signal: options!.signal!,
          grant: (lock) => resolve(Promise.resolve(work(lock)).finally(() => (request.isReleased = true))),
          refuse: reject,
          isReleased: false,
        };
        this.requests.push(request);
      }),
  };

  private readonly processes: Processes = {
    adopt: () => undefined,
    start: ({ environment, keeper }, listener) => {
      let isAlive = true;
      const run: Run = {
        fence: environment['COTERIE_LOCK_FENCE'],
        signals: [],
        lease: keeper?.lease,
        exit(code) {
          isAlive = false;
          listener.ended({ kind: 'exit', code });
        },
      };
      return {
        pid: this.runs.push(run),
        birth: '',
        say: () => undefined,
        lease: (lease) => void (run.lease = lease),
        signal(name) {
          if (name !== undefined) run.signals.push(name);
          return isAlive;
        },
      };
    },
  };

  readonly supervision: Supervision = new Supervision(
    { ...defaultTerms, command: ['serve'], policy: 'quit', requiresQuorum: true, lockGrace: GRACE_MS },
    {
      processes: this.processes,
      timers: this.time,
      clock: this.time,
      log: this.log,
      awaitsProgram: false,
      quorate: () => this.singleton.mayRun,
      leaseUntil: () => this.singleton.leaseUntil,
      variables: () => this.singleton.variables,
      changed: () => this.singleton.reconsider(),
      messageReceived: () => undefined,
    },
  );

  readonly singleton: Singleton = new Singleton(
    {
      name: NAME,
      supervision: this.supervision,
      log: this.log,
      dependency: () => this.dependency,
      changed: () => undefined,
    },
    {
      locks: this.locks,
      timers: this.time,
      lease: this.lease,
      roster: this.roster,
      probation: this.probation,
      announce: (role) => this.roles.push(role),
      confirmEnd: () => void this.confirmedEnds++,
    },
  );

  /** Grants the latest request. Aborting the result takes the lock away. */
  grant(loss = new AbortController()): AbortController {
    this.requests.at(-1)!.grant({ fence: 42n, signal: loss.signal });
    return loss;
  }

  /** Grants the lock after node 2 has confirmed the end of its program. */
  handOver(): AbortController {
    this.roster.announced(NAME, 2, Role.running);
    this.roster.ended(NAME, 2);
    this.roster.announced(NAME, 2, Role.none);
    return this.grant();
  }

  async exit(code = 0): Promise<void> {
    this.runs.at(-1)!.exit(code);
    await turn();
  }

  /** The state of each request for the lock. */
  get claims(): string[] {
    return this.requests.map(({ isReleased, signal }) =>
      isReleased ? 'released' : signal.aborted ? 'withdrawn' : 'open',
    );
  }

  get warnings(): string[] {
    return this.log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message);
  }
}

describe('a singleton on one node', () => {
  let node: Node;
  let singleton: Singleton;

  beforeEach(() => {
    node = new Node();
    ({ singleton } = node);
    node.lease.start();
    singleton.start();
  });

  it('starts only after the deadline of a predecessor that has not confirmed its end', () => {
    assert.deepEqual([singleton.mayRun, singleton.leaseUntil], [false, 0]);
    node.grant();
    singleton.start();
    node.time.advance(TAKEOVER_DELAY_MS - 1);
    assert.deepEqual([node.runs, singleton.mayRun, node.supervision.idle], [[], false, true]);
    node.time.advance(1);
    assert.deepEqual([node.runs.length, singleton.mayRun], [1, true]);
    assert.deepEqual(node.roles, [Role.standby, Role.holding, Role.running]);
  });

  it('starts at once after a confirmed end, with its fencing token and the lease', () => {
    node.handOver();
    assert.deepEqual(
      node.runs.map(({ fence, lease }) => [fence, lease?.duration]),
      [['42', LEASE_MS]],
    );
  });

  it('confirms no end if it resigns during the takeover, when the predecessor may still run', async () => {
    node.grant();
    node.time.advance(TAKEOVER_DELAY_MS - 1);
    await singleton.stop();
    await turn();
    node.time.advance(TAKEOVER_DELAY_MS);
    assert.deepEqual([node.confirmedEnds, node.claims, node.runs], [0, ['released'], []]);
  });

  it('confirms its end and releases the lock when its program has ended, and not before', async () => {
    node.grant();
    node.time.advance(TAKEOVER_DELAY_MS);
    let isStopped = false;
    void singleton.stop().then(() => (isStopped = true));
    void singleton.stop();
    await turn();
    assert.deepEqual([node.runs[0]!.signals, singleton.mayRun], [['SIGTERM'], false]);
    assert.deepEqual([node.confirmedEnds, node.claims, isStopped], [0, ['open'], false]);
    await node.exit();
    assert.deepEqual([node.confirmedEnds, node.claims, isStopped], [1, ['released'], true]);
    assert.equal(node.roles.at(-1), Role.none);
  });

  for (const [pauseMs, isValid] of [
    [LEASE_MS - 1, true],
    [LEASE_MS, false],
  ] as const)
    it(`may ${isValid ? '' : 'not '}run and confirm its end ${pauseMs} ms into a lease of ${LEASE_MS}`, async () => {
      node.handOver();
      node.lease.stop();
      node.time.advance(pauseMs);
      assert.equal(singleton.mayRun, isValid);
      void singleton.stop();
      await node.exit();
      assert.equal(node.confirmedEnds, isValid ? 1 : 0);
    });

  it('ends its lease with its lock, is killed after the grace, and queues again without a confirmation', async () => {
    node.handOver().abort(new Error('quorum is lost'));
    singleton.lose('a second reason');
    const [{ signals, lease }] = node.runs as [Run];
    assert.deepEqual([node.warnings, lease?.duration, singleton.mayRun], [['quorum is lost'], 0, false]);
    node.time.advance(GRACE_MS - 1);
    assert.deepEqual([signals, node.claims], [['SIGTERM'], ['open']]);
    node.time.advance(1);
    assert.deepEqual(signals, ['SIGTERM', 'SIGKILL']);
    await node.exit();
    assert.deepEqual([node.confirmedEnds, node.claims], [0, ['released', 'open']]);
  });

  it('does not start with a lock that is lost when it arrives', async () => {
    const loss = new AbortController();
    loss.abort(new Error('quorum is lost'));
    node.grant(loss);
    await turn();
    node.time.advance(TAKEOVER_DELAY_MS);
    assert.deepEqual([node.runs, node.claims], [[], ['released', 'open']]);
  });

  it('is not affected by the loss of a lock that it has released', async () => {
    const [first] = [node.grant(), await singleton.requeue()];
    const second = node.handOver();
    first.abort(new Error('the first lock has ended'));
    assert.deepEqual([node.runs[0]!.signals, singleton.mayRun], [[], true]);
    void singleton.requeue();
    await node.exit();
    second.abort(new Error('the second lock has ended'));
    assert.deepEqual([node.claims, node.warnings], [['released', 'released', 'open'], []]);
  });

  it('takes no grant for a request that it has withdrawn', async () => {
    singleton.lose('its lease has expired');
    assert.deepEqual([node.claims, node.warnings], [['withdrawn', 'open'], []]);
    await singleton.stop();
    node.handOver();
    await turn();
    assert.deepEqual([node.runs, node.claims], [[], ['withdrawn', 'released']]);
  });

  it('gives up the lock when its program has failed, and queues again only after a start', async () => {
    node.handOver();
    await node.exit(1);
    assert.deepEqual([node.claims, node.confirmedEnds], [['released'], 1]);
    singleton.start();
    assert.deepEqual([node.claims, node.supervision.phase], [['released', 'open'], 'ended']);
  });

  it('keeps the lock after its program has completed, and runs it again after a start', async () => {
    node.handOver();
    await node.exit(0);
    assert.deepEqual([node.claims, node.roles.at(-1)], [['open'], Role.holding]);
    singleton.start();
    assert.equal(node.runs.length, 2);
  });

  it('repeats a refused request after five seconds', async () => {
    node.requests[0]!.refuse(new Error('too many locks'));
    await turn();
    node.time.advance(RETRY_MS - 1);
    assert.deepEqual([node.requests.length, node.roles], [1, [Role.standby, Role.none]]);
    node.time.advance(1);
    assert.deepEqual([node.claims, node.warnings.length], [['withdrawn', 'open'], 1]);
  });

  it('ignores the rejection of a request that it has withdrawn', async () => {
    void singleton.requeue();
    node.requests[0]!.refuse(new Error('aborted'));
    await turn();
    assert.deepEqual(node.claims, ['withdrawn', 'open']);
    singleton.retire();
    node.requests[1]!.refuse(new Error('aborted'));
    await turn();
    assert.deepEqual(node.warnings, []);
  });

  it('requests the lock once, and not while it waits for another program or is on probation', () => {
    singleton.reconsider();
    assert.deepEqual(node.claims, ['open']);
    node.dependency = 'database';
    singleton.reconsider();
    assert.deepEqual(node.claims, ['withdrawn']);
    node.dependency = undefined;
    singleton.reconsider();
    node.probation.begin();
    assert.deepEqual(node.claims, ['withdrawn', 'withdrawn']);
  });

  it('requests no lock before its start', () => {
    const other = new Node();
    other.singleton.reconsider();
    assert.deepEqual([other.claims, other.roles], [[], []]);
  });

  it('says what it waits for, and where it runs', () => {
    const standby = (reason: string, place = {}) => ({ ...place, state: 'standby', reason });
    assert.deepEqual(singleton.status, standby('it waits for its lock, which needs quorum'));
    node.roster.announced(NAME, 2, Role.holding);
    assert.deepEqual(singleton.status, standby('node 2 has its lock', { node: 2 }));
    node.roster.announced(NAME, 2, Role.running);
    assert.deepEqual(singleton.status, standby('it runs on node 2', { node: 2 }));
    node.dependency = 'database';
    assert.deepEqual(singleton.status, standby('it waits for database', { node: 2 }));
    singleton.retire();
    assert.deepEqual(singleton.status, { node: 2 });
    node.dependency = undefined;
    node.roster.ringChanged([2]);
    singleton.start();
    node.grant();
    assert.deepEqual(singleton.status, standby('it waits for the deadline of its predecessor'));
    node.time.advance(TAKEOVER_DELAY_MS);
    assert.deepEqual(singleton.status, {});
  });
});

describe('the lease of a daemon', () => {
  let time: ManualTime;
  let lease: Lease;
  let renewals: boolean[];

  beforeEach(() => {
    [time, renewals] = [new ManualTime(), []];
    lease = new Lease(
      time,
      time,
      () => LEASE_MS,
      (expired) => renewals.push(expired),
    );
    lease.start();
  });

  it('is renewed eight times in its duration, and not by a second start', () => {
    time.advance(LEASE_MS + 1);
    lease.start();
    assert.deepEqual([renewals, lease.until], [Array(8).fill(false), 2 * LEASE_MS]);
  });

  it('reports a pause as long as itself, and no shorter one', () => {
    time.stall(LEASE_MS - 1);
    time.stall(LEASE_MS);
    assert.deepEqual([renewals, lease.valid], [[false, true], true]);
  });
});
