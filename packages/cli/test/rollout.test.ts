import assert from 'node:assert/strict';
import type { Survey, View } from '../dist/rollout/protocol.js';
import { SimulatedHosts, type Host, type Rules } from './simulated-hosts.js';

const ALL_NEW = ['1 new', '2 new', '3 new'];
const UNREADY = { waiting: 'it loads its state' };

function cannotStart(host: Host, ...versions: readonly string[]): void {
  host.onStart = (version) => assert.ok(!versions.includes(version), 'no start');
}

function showsIfNew(host: Host, view: (age: number) => Partial<View>): void {
  host.shows = (version, age) => (version === 'new' ? view(age) : {});
}

/** Leaves the node as a killed step does. */
function putOnTrial(host: Host, version: string): void {
  Object.assign(host, {
    kept: 'old',
    installed: version,
    marked: { engines: ['stock'], stateFiles: host.files },
  });
  host.start();
  host.startedAt = -Infinity;
}

describe('"coterie rollout"', () => {
  let cluster: SimulatedHosts;
  let one: Host, two: Host, three: Host;
  const use = (rules?: Rules): void =>
    void ([one, two, three] = (cluster = new SimulatedHosts(rules)).hosts as [Host, Host, Host]);
  const installed = (): string =>
    cluster.hosts.map((host) => host.installed + (host.marked ? '?' : '')).join(' ');
  beforeEach(() => use());

  describe('changes nothing', () => {
    async function refuses(pattern: RegExp, rollout = cluster.rollout('new')): Promise<void> {
      await assert.rejects(rollout, { code: 'COTERIE_E_ROLLOUT', message: pattern });
      assert.deepEqual([cluster.starts, installed()], [[], 'old old old']);
    }

    for (const [title, surveyed, pattern] of [
      ['another name of its cluster', { cluster: 'other' }, /n1 and n3 belong to different clusters/],
      ['no listed node in common', { nodelist: ['1 c', '2 d'] }, /n1 and n3 belong to different clusters/],
      ['another release installed', { release: '1.0.1' }, /n3 has or still runs 1\.0\.1/],
    ] satisfies [string, Partial<Survey>, RegExp][])
      it(`if a host has ${title}`, () => ((three.surveyed = surveyed), refuses(pattern)));

    it('if a daemon still runs an earlier release', () => {
      three.shows = () => ({ release: '0.9.0' });
      return refuses(/n3 has or still runs 0\.9\.0/);
    });

    it('if two hosts are the same node', () => {
      three.shows = () => ({ node: 2 });
      return refuses(/n2 and n3 are both node 2/);
    });

    it('if a node of the ring is not among the hosts, even with --force', () =>
      refuses(/no host answers as node 2/, cluster.rollout('new', { force: true }, [1, 3])));

    it('if a node of the ring cannot be reached', () => {
      two.isReachable = false;
      return refuses(/n2: ssh cannot log in \(no route\)\.\n.*no host answers as node 2/);
    });

    it('if the last host refuses', () => ((three.hasPacemaker = true), refuses(/n3: Pacemaker runs/)));

    it('if no daemon runs', () => {
      for (const host of cluster.hosts) host.pid = undefined;
      return refuses(/start the cluster first/);
    });

    it('if no node has the package to remove', () =>
      refuses(/no node has a package named stok/, cluster.rollout(undefined, { remove: ['stok'] })));
  });

  describe('with a good version', () => {
    it('takes one node after another, and reports each', async () => {
      three.surveyed = { nodelist: ['2 b', '3 c'] };
      const { problems, warnings, nodes } = await cluster.rollout('new');
      assert.deepEqual([problems, warnings, cluster.starts, installed()], [[], [], ALL_NEW, 'new new new']);
      const last = { host: 'n3', node: 3, state: 'ready', waiting: undefined, onTrial: false };
      assert.deepEqual(nodes[2], { ...last, plugins: { stock: 'new' } });
      assert.equal(cluster.time, 3 * 12_000);
    });

    it('skips the nodes that run it already, unless they are on trial', async () => {
      one.installed = one.running = 'new';
      putOnTrial(three, 'new');
      assert.equal((await cluster.rollout('new')).text, '');
      assert.deepEqual([cluster.starts, installed()], [['3 new', '2 new'], 'new new new']);
    });

    it('begins with a node on trial, and then takes those that are down or unready', async () => {
      use({ votes: [1, 1, 1, 1, 1, 1, 1] });
      two.shows = (version) => (version === 'old' ? UNREADY : {});
      three.pid = undefined;
      putOnTrial(cluster.host(4), 'other');
      assert.equal((await cluster.rollout('new')).text, '');
      assert.deepEqual(cluster.starts.slice(0, 4), ['4 new', '3 new', '2 new', '1 new']);
    });

    it('removes a package', async () => {
      assert.equal((await cluster.rollout(undefined, { remove: ['stock'] })).text, '');
      assert.equal(installed(), 'none none none');
    });

    it('names an absent node that it has skipped', async () => {
      use({ votes: [1, 1, 1, 1, 1] });
      Object.assign(two, { pid: undefined, isReachable: false });
      const { text, nodes } = await cluster.rollout('new');
      assert.deepEqual([text, nodes[1]!.state], ['Skipped n2: ssh cannot log in (no route).', 'unreachable']);
      assert.equal(installed(), 'new old new new new');
      assert.match((await cluster.rollout('new', {}, [1, 3, 4, 5])).text, /^Skipped node 2, which is not in/);
    });

    it('fails if a node that has passed is down at the end', async () => {
      three.onStart = () => (one.pid = undefined);
      assert.match((await cluster.rollout('new')).text, /^n1 is down/);
    });

    it('warns of a problem that no node had before, and of no other', async () => {
      three.shows = () => ({ problems: { 'stock.full': 'It is full.' } });
      one.shows = (version) => ({
        problems:
          version === 'old'
            ? {}
            : { 'stock.full': 'It is fuller.', 'stock.duplicates': 'Two rows are equal.' },
      });
      const { text, warnings } = await cluster.rollout('new');
      assert.deepEqual(
        [text, warnings],
        ['', ['"coterie status" reports a new problem: Two rows are equal.']],
      );
    });

    it('does not speak of written rows if the first installation fails', async () => {
      one.onInstall = () => assert.fail('it is refused');
      assert.equal(
        (await cluster.rollout('new')).text,
        'n1 has failed: it is refused.\nNo node has restarted.',
      );
    });

    it('warns if the lock files differ', async () => {
      two.lock = 'other';
      assert.match((await cluster.rollout('new')).warnings.join(), /lock files of the nodes differ/);
    });
  });

  describe('stops the first node', () => {
    const down = (id: number) => () => void (cluster.host(id).pid = undefined);
    const unready = (id: number) => () => void (cluster.host(id).shows = () => UNREADY);
    const withoutDevice = (id: number) => () => void (cluster.host(id).hasDevice = false);
    const cases: [title: string, rules: Rules, stops: boolean, prepare?: () => void][] = [
      ['of three', {}, true],
      ['of three if another is down', {}, false, down(3)],
      ['of three if another has a vote but is not ready', {}, false, unready(3)],
      [
        'of three if the others are in different rings',
        {},
        false,
        () => (three.shows = () => ({ ring: '3.1' })),
      ],
      ['of five if another is down', { votes: [1, 1, 1, 1, 1] }, true, down(3)],
      ['of four if another is down', { votes: [1, 1, 1, 1] }, false, down(3)],
      ['if it is alone', { votes: [1] }, false],
      ['of two', { votes: [1, 1] }, false],
      ['of two with two_node', { votes: [1, 1], twoNode: true }, true],
      ['of two with two_node if the other is not ready', { votes: [1, 1], twoNode: true }, false, unready(2)],
      ['of two with a device', { votes: [1, 1], device: 1 }, true],
      ['of two if the device votes only for the other', { votes: [1, 1], device: 1 }, true, withoutDevice(1)],
      ['of two if the device votes only for itself', { votes: [1, 1], device: 1 }, false, withoutDevice(2)],
      ['if only the device would remain', { votes: [1, 1], device: 3 }, false, unready(2)],
      ['if a needed node lacks the device', { votes: [1, 1, 1], device: 2 }, false, withoutDevice(3)],
      ['if it has no vote', { votes: [0, 1] }, true],
      ['if the others lack votes', { votes: [1, 1, 0, 0] }, false],
      ['if it has half of the votes', { votes: [2, 1, 1] }, false],
      ['if another has most votes', { votes: [1, 3, 1] }, true, down(3)],
      ['without a quorum provider', { votes: [1, 1], provider: 'all' }, true],
      ['without a quorum provider if it is alone', { votes: [1], provider: 'all' }, false],
      ['if the provider counts no votes', { provider: 'unknown' }, false],
    ];
    for (const [title, rules, stops, prepare] of cases)
      it(`${stops ? '' : 'only with --force '}${title}`, async () => {
        use(rules);
        prepare?.();
        for (const host of cluster.hosts.slice(1)) host.surveyed = { isCurrent: true };
        const { text } = await cluster.rollout('new');
        assert.deepEqual(cluster.starts, stops ? ['1 new'] : []);
        if (stops) return;
        assert.match(text, /^n1 keeps running, because .*--force/);
        assert.deepEqual([one.kept, cluster.time], [undefined, 0]);
        await cluster.rollout('new', { force: true });
        assert.equal(cluster.starts[0], '1 new');
      });

    it('not if another fails during the installation', async () => {
      one.onInstall = () => (three.pid = undefined);
      assert.match((await cluster.rollout('new')).text, /n1 keeps running, because .* 1 of the 2 votes/);
      assert.deepEqual([cluster.starts, installed()], [[], 'old old old']);
    });

    it('not if its own state cannot be read, while the cluster needs it', async () => {
      const look = one.look.bind(one);
      let looks = 0;
      one.onInstall = () => {
        three.pid = undefined;
        // The node reads its state itself before it asks the command.
        one.look = () => (++looks === 2 ? Promise.reject(new Error('EMFILE')) : look());
      };
      await cluster.rollout('new');
      assert.deepEqual(cluster.starts, []);
    });

    it('not if the session of another is lost, or Pacemaker has started', async () => {
      for (const event of [() => three.disconnect(), () => (one.hasPacemaker = true)]) {
        one.onInstall = event;
        assert.match((await cluster.rollout('new')).text, /^n1 keeps running/);
        assert.deepEqual([cluster.starts, installed()], [[], 'old old old']);
      }
    });

    for (const [seconds, starts] of [
      [60, ['1 new', '2 new']],
      [90, ['1 new']],
    ] as const)
      it(`and ${starts.length > 1 ? 'then' : 'not'} the second if the device returns after ${seconds} s`, async () => {
        use({ votes: [1, 1], device: 1 });
        cluster.onTick = () => (one.hasDevice = cluster.time >= seconds * 1000);
        await cluster.rollout('new');
        assert.deepEqual(cluster.starts, starts);
      });
  });

  describe('judges a node', () => {
    async function failsOnFirst(pattern: RegExp, within: number): Promise<void> {
      assert.match((await cluster.rollout('new')).text, pattern);
      assert.deepEqual([cluster.starts, installed()], [['1 new', '1 old'], 'old old old']);
      assert.ok(cluster.time <= within, `${cluster.time}`);
    }
    const passes = async (): Promise<void> => {
      assert.deepEqual([(await cluster.rollout('new')).text, cluster.starts], ['', ALL_NEW]);
    };

    it('as failed if its daemon exits in the last of the ten seconds', () => {
      cluster.onTick = () => cluster.time === 12_000 && (one.pid = undefined);
      return failsOnFirst(/n1 has failed: the daemon has exited/, 14_000);
    });

    it('as failed if systemd has replaced a crashed process', () => {
      cluster.onTick = () => cluster.time === 5000 && one.start();
      return failsOnFirst(/n1 has failed: the daemon has exited/, 7000);
    });

    it('as failed if it is never ready for ten seconds in a row', () => {
      showsIfNew(one, (age) => (age % 10_000 === 0 ? UNREADY : {}));
      return failsOnFirst(/not ready after 600 s: it loads its state/, 602_000);
    });

    it('as passed if it becomes ready just before the timeout, and says what it waits for', async () => {
      showsIfNew(one, (age) => (age < 600_000 ? UNREADY : {}));
      await passes();
      assert.equal(cluster.lines.filter((line) => line.includes('n1 is not ready yet: it loads')).length, 1);
    });

    it('as failed if unfit rows block it', () => {
      showsIfNew(one, () => ({ ...UNREADY, blocked: 'rows do not fit' }));
      return failsOnFirst(/n1 has failed: rows do not fit/, 5000);
    });

    it('as passed if its own check clears the rows that were unfit', () => {
      showsIfNew(one, (age) => (age <= 2000 ? { ...UNREADY, blocked: 'rows do not fit' } : {}));
      return passes();
    });

    it('as failed if a handler reports a new bug, which does not count on the way back', () => {
      one.shows = (_, age) => ({ bugs: age < Infinity ? ['put threw'] : [] });
      return failsOnFirst(/n1 has failed: put threw\.\nThe earlier plugins are back on n1/, 2000);
    });

    it('as passed if the earlier code has reported the bug on any node', () => {
      three.shows = () => ({ bugs: ['put threw'] });
      showsIfNew(one, () => ({ bugs: ['put threw'] }));
      return passes();
    });

    it('as failed if only an interrupted rollout has reported the bug before', () => {
      three.installed = three.running = 'new';
      putOnTrial(one, 'new');
      for (const host of cluster.hosts) showsIfNew(host, () => ({ bugs: ['put threw'] }));
      return cluster.rollout('new').then(({ text }) => assert.match(text, /n1 has failed: put threw/));
    });
  });

  describe('after a failure', () => {
    it('restores that node, and then the earlier ones in reverse order', async () => {
      cannotStart(three, 'new');
      const { text } = await cluster.rollout('new');
      assert.match(
        text,
        /^n3 has failed: no start\.\n.* back on n3, n2, n1\. Rows .* are not rolled back\.$/,
      );
      assert.deepEqual(
        [cluster.starts, installed()],
        [[...ALL_NEW, '3 old', '2 old', '1 old'], 'old old old'],
      );
    });

    it('does not restart a node whose installer has refused', async () => {
      two.onInstall = () => assert.fail('refused');
      assert.match((await cluster.rollout('new')).text, /^n2 has failed: refused/);
      assert.deepEqual([cluster.starts, installed()], [['1 new', '1 old'], 'old old old']);
    });

    it('restores nothing if the node could not keep its files', async () => {
      one.keep = () => (one.start(), assert.fail('the disk is full'));
      assert.match((await cluster.rollout('new')).text, /^n1 has failed: the disk is full/);
      assert.deepEqual([cluster.starts, installed()], [[], 'old old old']);
    });

    it('restarts a node whose installer has refused if its daemon has restarted meanwhile', async () => {
      one.onInstall = () => ((one.installed = 'half'), one.start(), assert.fail('refused'));
      await cluster.rollout('new');
      assert.deepEqual([cluster.starts, one.running], [['1 old'], 'old']);
    });

    it('leaves the nodes alone that it has skipped', async () => {
      one.installed = one.running = 'new';
      cannotStart(two, 'new');
      await cluster.rollout('new');
      assert.equal(installed(), 'new old old');
    });

    it('goes back to the version before an interrupted trial', async () => {
      putOnTrial(two, 'other');
      cannotStart(two, 'new');
      await cluster.rollout('new');
      assert.deepEqual([cluster.starts, installed()], [['2 new', '2 old'], 'old old old']);
    });

    for (const [id, left] of [
      [3, 'new new old'],
      [2, 'new old old'],
    ] as const)
      it(`stops if the earlier version does not start on node ${id}`, async () => {
        cannotStart(cluster.host(id), 'old');
        showsIfNew(three, () => ({ bugs: ['put threw'] }));
        const { text, nodes } = await cluster.rollout('new');
        assert.match(text, new RegExp(`Going back has stopped at n${id}: no start`));
        assert.deepEqual([installed(), nodes[id - 1]!.state], [left, 'down']);
      });

    it('does not restore an earlier node that the cluster needs', async () => {
      two.onStart = (version) =>
        version === 'new' ? assert.fail('no start') : (three.shows = () => UNREADY);
      assert.match((await cluster.rollout('new')).text, /stopped at n1: the other ready nodes have 1 of/);
      assert.equal(installed(), 'new old old');
    });

    it('leaves the failed node on trial if the cluster needs it', async () => {
      one.onStart = () => (three.pid = undefined);
      showsIfNew(one, () => ({ bugs: ['put threw'] }));
      const { nodes } = await cluster.rollout('new');
      assert.deepEqual([installed(), nodes[0]!.onTrial], ['new? old old', true]);
    });

    it('does not restore a needed node because all nodes are synchronising for a moment', async () => {
      showsIfNew(one, (age) => (age < 1000 ? { ...UNREADY, bugs: ['put threw'] } : {}));
      two.shows = () => (one.running === 'new' && cluster.time < 1000 ? UNREADY : {});
      one.onStart = () => (three.pid = undefined);
      await cluster.rollout('new');
      assert.deepEqual(cluster.starts, ['1 new']);
    });

    it('restores a node that keeps all others from being ready', async () => {
      use({ votes: [1, 1], twoNode: true });
      for (const host of cluster.hosts)
        host.shows = () => (one.running === 'new' ? { ...UNREADY, blocked: 'no' } : {});
      await cluster.rollout('new');
      assert.deepEqual(cluster.starts, ['1 new', '1 old']);
    });
  });

  describe('with a new engine', () => {
    it('sets only its new files aside if it fails on the first node', async () => {
      one.files.push('tally_7.store');
      one.shows = (version) =>
        version === 'old' ? {} : (one.files.push('stock_1.x', 'tally_1_1.store'), { bugs: ['x'] });
      assert.doesNotMatch((await cluster.rollout('new+')).text, /retired_engines/);
      assert.deepEqual([one.aside, installed()], [['tally_1.store'], 'old old old']);
    });

    it('restores only a later node, and keeps its files', async () => {
      two.shows = (version) => ({ bugs: version === 'old' ? [] : ['x'] });
      assert.match(
        (await cluster.rollout('new+')).text,
        /new engine tally .* corrected version.*retired_engines/,
      );
      assert.deepEqual([two.aside, installed()], [[], 'new+ old old']);
      assert.match((await cluster.rollout('new+')).text, /retired_engines/);
      assert.deepEqual([two.aside, installed()], [[], 'new+ old old']);
    });

    for (const [title, force, left] of [
      ['keeps it on a failed node that is one of its two voters', false, 'new+ new+? old'],
      ['restores such a node with --force', true, 'new+ old old'],
    ] as const)
      it(title, async () => {
        const voters = { tally: [1, 2] };
        two.shows = (version, age) => (version === 'old' || age < 2000 ? {} : { bugs: ['x'], voters });
        await cluster.rollout('new+', { force });
        assert.equal(installed(), left);
      });

    it('keeps it on the first node if the installer of the second refuses', async () => {
      two.onInstall = () => assert.fail('refused');
      assert.match((await cluster.rollout('new+')).text, /retired_engines/);
      assert.equal(installed(), 'new+ old old');
    });
  });

  describe('without plugins', () => {
    it('restarts every node, and installs nothing', async () => {
      assert.equal((await cluster.rollout(undefined)).text, '');
      assert.deepEqual([cluster.starts, one.kept], [['1 old', '2 old', '3 old'], undefined]);
    });

    it('stops at the first failure, and names the earlier configuration', async () => {
      cannotStart(two, 'old');
      assert.match((await cluster.rollout(undefined)).text, /^n2 has failed: .*corosync\.conf\.previous\.$/);
      assert.deepEqual(cluster.starts, ['1 old', '2 old']);
    });

    it('judges a node on trial, and takes its version back', async () => {
      putOnTrial(two, 'new');
      cannotStart(two, 'new');
      await cluster.rollout(undefined);
      assert.deepEqual([cluster.starts, installed()], [['2 new', '2 old'], 'old old old']);
    });
  });

  describe('leaves it to a node whose connection is lost', () => {
    it('to put its files back if it has not stopped yet', async () => {
      one.onInstall = () => one.disconnect();
      assert.match((await cluster.rollout('new')).text, /n1: the connection is lost[^]*Repeat the command/);
      assert.deepEqual([cluster.starts, installed()], [[], 'old old old']);
    });

    it('to pass, so that the next command resumes', async () => {
      one.onStart = () => one.disconnect();
      await cluster.rollout('new');
      assert.equal(installed(), 'new old old');
      assert.deepEqual([(await cluster.rollout('new')).text, cluster.starts], ['', ALL_NEW]);
    });

    for (const [voters, left] of [
      [[1], 'old old old'],
      [[1, 2], 'new? old old'],
      [[1, 2, 3], 'old old old'],
    ] as const)
      it(`to ${left.includes('?') ? 'stay on trial' : 'go back'} if an engine has the voters ${voters.join(' ')}`, async () => {
        one.onStart = () => one.disconnect();
        showsIfNew(one, () => ({ bugs: ['put threw'], voters: { tally: voters } }));
        await cluster.rollout('new');
        assert.equal(installed(), left);
      });

    for (const [title, isNeeded, force, left] of [
      ['to go back', false, false, 'old old old'],
      ['to stay on trial if the cluster needs its vote', true, false, 'new? old old'],
      ['to go back with --force if the cluster needs its vote', true, true, 'old old old'],
    ] as const)
      it(title, async () => {
        one.onStart = () => (one.disconnect(), isNeeded && (three.pid = undefined));
        showsIfNew(one, () => ({ bugs: ['put threw'] }));
        await cluster.rollout('new', { force });
        assert.equal(installed(), left);
      });
  });
});
