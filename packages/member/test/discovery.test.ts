import assert from 'node:assert/strict';
import { configurationOf } from '../dist/configuration.js';
import { Datagrams, type Datagram } from '../dist/discovery/datagram.js';
import { Discovery } from '../dist/discovery/discovery.js';
import { lookUp } from '../dist/discovery/name-lookup.js';
import { expectedAddress, listedAddress } from '../dist/discovery/own-address.js';
import { FIRST_SPARE, type Claim } from '../dist/discovery/report.js';
import type { Wait } from '../dist/discovery/roster.js';
import { addressWait, idWait } from '../dist/discovery/waits.js';
import { SimulatedHost } from './simulated-host.js';

const [OWN, SECOND, THIRD] = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];
const [OWN_6, SECOND_6] = ['2001:db8::1', '2001:db8::2'];
const PORT = 7001;
const datagrams = new Datagrams('shop', undefined);

const dnsError = (code: string): Error => Object.assign(new Error(code), { code });

describe('Discovery', () => {
  let host: SimulatedHost;
  let stop: AbortController;
  let log: string[];
  /** The result of `Discovery.open`, once there is one. */
  let opened: Discovery | undefined;

  beforeEach(() => {
    host = Object.assign(new SimulatedHost(), { addresses: [OWN], dns: [OWN] });
    [stop, log, opened] = [new AbortController(), [], undefined];
  });
  afterEach(() => host[Symbol.dispose]());

  async function open(size: number, settings = {}): Promise<Discovery | undefined> {
    const discover = { name: 'shop', size };
    const options = { cluster: 'shop', discover, port: PORT - 1, settings, key: false } as const;
    const configuration = configurationOf(options, { name: 'pod', addresses: [] }, '/');
    return (opened = await Discovery.open(configuration, discover, (_, line) => log.push(line), stop.signal));
  }

  const started = async (size = 3, settings = {}): Promise<Discovery> => (await open(size, settings))!;
  const bound = (): unknown[] => [...host.sockets].map(({ bound }) => `${bound.address} ${bound.port}`);

  /** Returns the datagrams that were sent to an address during the next `ms`, and forgets all others. */
  async function sentTo(address: string, ms = 0): Promise<Datagram[]> {
    await host.pass(ms);
    const packets = host.sent.splice(0).filter((each) => each.address === address && each.port === PORT);
    return packets.map(({ bytes }) => datagrams.decode(bytes)!);
  }

  /** Another replica, which confirms the claims that it has received. */
  class Peer {
    to = '';
    sequence = 0;
    claims: readonly Claim[] = [];
    says: Partial<Datagram> = {};

    constructor(
      readonly address: string,
      readonly id?: number,
      readonly replica = `peer-${id}`,
    ) {}

    /** Learns the name and the claims of the replica under test from its answer to a first datagram. */
    async greet(): Promise<this> {
      this.report({ to: '' });
      const { replica, claims } = (await sentTo(this.address)).at(-1)!;
      return Object.assign(this, { to: replica, claims: claims.filter(({ id }) => id !== this.id) });
    }

    report(changes: Partial<Datagram> = {}, from = this.address): void {
      const { to, address, replica, id } = this;
      const own = id === undefined ? [] : [{ id, term: 1, since: 0, replica, address, released: false }];
      const report = { to, address, replica, quorate: [], claims: [...own, ...this.claims], ...this.says };
      host.receive(datagrams.encode({ ...report, sequence: ++this.sequence, ...changes }), from);
    }

    /** Reports now, and from then on twice a second. */
    run(says: Partial<Datagram> = {}): this {
      this.says = says;
      this.report();
      setInterval(() => this.report(), 500);
      return this;
    }
  }

  describe('while it opens', () => {
    it('binds the port above that of the ring, and takes the first id if it is alone behind the name', async () => {
      const discovery = await started();
      assert.deepEqual([bound(), discovery.id], [[`${OWN} ${PORT}`], 1]);
      assert.deepEqual(discovery.nodes, [
        { nodeid: 1, quorum_votes: 1, ring0_addr: OWN },
        { nodeid: 2, quorum_votes: 1 },
        { nodeid: 3, quorum_votes: 1 },
      ]);
    });

    it('reports only to addresses of its own family, and does not wait for others', async () => {
      Object.assign(host, { addresses: [OWN_6], dns: [SECOND, OWN_6] });
      assert.deepEqual(
        [(await started()).id, bound(), await sentTo(SECOND, 400)],
        [1, [`${OWN_6} ${PORT}`], []],
      );
    });

    it('names the port if it is taken', async () => {
      host.isPortTaken = true;
      const message = `discovery cannot use UDP port ${PORT} of ${OWN}: refused`;
      await assert.rejects(open(3), { code: 'COTERIE_E_UDP_PORT', message, cause: new Error('refused') });
      assert.deepEqual(bound(), []);
    });

    it('says why it waits until the name has an address of this host', async () => {
      host.dns = dnsError('ENOTFOUND');
      void open(3);
      await host.pass(3200);
      assert.match(
        log.join(),
        /^COTERIE_W_MEMBER_WAITING: waits for an address of this host behind the name/,
      );
      assert.deepEqual([opened, bound()], [undefined, []]);
      host.dns = [OWN];
      await host.pass(400);
      assert.equal(opened?.id, 1);
    });

    it('takes an id from a ring with quorum before the name lists this host', async () => {
      Object.assign(host, { dns: [SECOND], route: OWN });
      void open(3);
      await host.pass(3200);
      assert.deepEqual([opened, bound(), log.length], [undefined, [`${OWN} ${PORT}`], 1]);
      assert.match(log[0]!, /no response from 192\.0\.2\.2,/);
      const peer = (await new Peer(SECOND, 1).greet()).run({ quorate: [1, 2] });
      await host.pass(10);
      await peer.greet();
      await host.pass(1000);
      assert.equal(opened?.id, 3);
    });

    it('takes no id from a name that lacks this host, and keeps its socket until the name lists it', async () => {
      Object.assign(host, { dns: [SECOND], route: OWN });
      void open(3);
      await host.pass(0);
      const sockets = [...host.sockets];
      host.dns = [];
      await host.pass(1200);
      assert.equal(opened, undefined);
      host.dns = [OWN];
      await host.pass(799);
      assert.equal(opened!.id, undefined);
      await host.pass(1);
      assert.deepEqual([opened!.id, host.sockets.size, host.sockets.has(sockets[0]!)], [1, 1, true]);
    });

    it('does not take an address that only begins with its own as proof that it is listed', async () => {
      Object.assign(host, { dns: [`${OWN}0`], route: OWN });
      void open(3);
      await host.pass(0);
      const peer = (await new Peer(`${OWN}0`).greet()).run();
      await host.pass(3200);
      assert.deepEqual([(await peer.greet()).claims, opened], [[], undefined]);
      assert.match(log.join(), /the name lacks this host's address/);
    });

    it('moves to the address that the name lists, if it had expected another one', async () => {
      Object.assign(host, { addresses: [OWN, THIRD], dns: [SECOND], route: THIRD });
      void open(3);
      await host.pass(0);
      assert.deepEqual(bound(), [`${THIRD} ${PORT}`]);
      host.dns = [OWN];
      await host.pass(400);
      assert.deepEqual([opened?.id, bound()], [1, [`${OWN} ${PORT}`]]);
    });

    for (const route of [OWN, undefined])
      it(`ends at once and leaves nothing open if it is aborted ${route ? 'with' : 'without'} a socket`, async () => {
        Object.assign(host, { dns: [SECOND], route });
        const opening = open(3);
        await host.pass(100);
        stop.abort();
        assert.deepEqual([await opening, bound(), host.timers.size], [undefined, [], 0]);
      });
  });

  describe('when a datagram arrives', () => {
    const holderOf = async (id: number): Promise<unknown> => {
      await host.pass(10);
      return opened!.nodes.find(({ nodeid }) => nodeid === id)?.ring0_addr;
    };

    it('only answers one that is not addressed to this very process', async () => {
      await started();
      const peer = await new Peer(SECOND, 2).greet();
      for (const to of ['', peer.to.slice(0, -1), `${peer.to}x`]) {
        peer.report({ to });
        assert.deepEqual(
          (await sentTo(SECOND)).map(({ to }) => to),
          ['peer-2'],
        );
      }
      assert.equal(await holderOf(2), undefined);
      peer.report();
      assert.equal(await holderOf(2), SECOND);
    });

    it('ignores one from another address than it names, a malformed one, and errors of the socket', async () => {
      await started();
      const peer = await new Peer(SECOND, 2).greet();
      for (const from of [THIRD, `${SECOND}0`]) peer.report({}, from);
      host.receive(Buffer.from('noise'), SECOND);
      for (const socket of host.sockets) socket.emit('error', new Error('unreachable'));
      assert.deepEqual([await holderOf(2), host.sent], [undefined, []]);
    });

    it('ignores one whose number is not higher than the last', async () => {
      await started();
      const peer = await new Peer(SECOND, 2).greet();
      peer.report({ sequence: 5, claims: [] });
      for (const sequence of [4, 5]) peer.report({ sequence });
      assert.equal(await holderOf(2), undefined);
      peer.report({ sequence: 6 });
      assert.equal(await holderOf(2), SECOND);
    });

    it('answers a new process at once, and ignores the one that had its address before', async () => {
      await started();
      const [former, next] = [await new Peer(SECOND, 2).greet(), await new Peer(SECOND, 3).greet()];
      former.report({ sequence: 100 });
      next.report();
      next.report();
      assert.deepEqual(
        (await sentTo(SECOND)).map(({ to }) => to),
        ['peer-2', 'peer-3'],
      );
      former.report({ sequence: 101 });
      assert.deepEqual([await holderOf(2), await holderOf(3)], [undefined, SECOND]);
    });

    it('remembers the 256 senders that it has heard last', async () => {
      await started();
      const [first, second] = [await new Peer(SECOND).greet(), await new Peer(THIRD).greet()];
      const hear = (at: number): void => new Peer(`2001:db8::1:${at}`).report({ to: first.to });
      const isNew = async (peer: Peer): Promise<boolean> => {
        await sentTo(peer.address);
        peer.report();
        return (await sentTo(peer.address)).length > 0;
      };
      for (const peer of [first, second]) peer.report();
      for (let at = 0; at < 254; at++) hear(at);
      assert.equal(await isNew(first), false);
      hear(254);
      assert.deepEqual([await isNew(first), await isNew(second)], [false, true]);
    });
  });

  describe('while it runs', () => {
    it('reports at once, and then every 400 ms, with rising numbers', async () => {
      host.dns = [OWN, SECOND, SECOND];
      await started();
      assert.deepEqual(
        (await sentTo(SECOND, 799)).map(({ to, sequence }) => [to, sequence]),
        [
          ['', 1],
          ['', 2],
        ],
      );
      assert.equal((await sentTo(SECOND, 1)).length, 1);
    });

    it('sends one early report for changes within 10 ms, and none if nothing has changed', async () => {
      const discovery = await started();
      let changes = 0;
      discovery.on('change', () => changes++);
      const [second, third] = [await new Peer(SECOND, 2).greet(), await new Peer(THIRD, 3).greet()];
      for (const peer of [second, third]) peer.report();
      await sentTo(SECOND, 9);
      assert.deepEqual([(await sentTo(SECOND, 1)).length, changes], [1, 1]);
      second.report();
      discovery.follow({ nodeId: 1, quorate: [], setNodes: () => undefined });
      second.report();
      assert.deepEqual([await sentTo(SECOND, 100), changes], [[], 2]);
    });

    it('dates its claim by the time of day, but never before 1970', async () => {
      for (const wall of [5000, -5000]) {
        host.wall = wall;
        const discovery = await started();
        assert.equal((await new Peer(SECOND).greet()).claims[0]!.since, Math.max(0, wall));
        await discovery.close();
      }
    });

    it('gives each nodelist to the node that has its id, and reports the quorum of that node', async () => {
      const discovery = await started(2);
      const lists: unknown[][] = [];
      const setNodes = (nodes: Discovery['nodes']) => lists.push(nodes.map((node) => node.quorum_votes));
      discovery.follow({ nodeId: 2, quorate: [], setNodes });
      const unfollow = discovery.follow({ nodeId: 1, quorate: [1, 2], setNodes });
      (await new Peer(SECOND, FIRST_SPARE).greet()).run();
      assert.deepEqual((await sentTo(SECOND, 400)).at(-1)!.quorate, [1, 2]);
      unfollow();
      (await new Peer(THIRD, 2).greet()).run();
      assert.deepEqual((await sentTo(SECOND, 400)).at(-1)!.quorate, []);
      assert.deepEqual(lists, [
        [1, 1],
        [1, 1, 0],
      ]);
    });

    it('gives up the id of a spare that has moved up only when it is told to', async () => {
      host.dns = [OWN, SECOND];
      const discovery = await started(1);
      const voter = await new Peer(SECOND, 1).greet();
      const confirm = async (changes: Partial<Datagram>): Promise<void> => {
        voter.report(changes);
        const { claims } = (await sentTo(SECOND, 10)).at(-1)!;
        voter.report({ claims });
        await sentTo(SECOND, 10);
      };
      await confirm({});
      assert.equal(discovery.id, FIRST_SPARE);
      await confirm({
        claims: [{ id: 1, term: 1, since: 0, replica: 'peer-1', address: SECOND, released: true }],
      });
      assert.equal(discovery.id, 1);
      discovery.vacate();
      const { claims } = (await sentTo(SECOND, 10))[0]!;
      assert.deepEqual(
        claims.filter(({ released }) => released).map(({ id }) => id),
        [FIRST_SPARE],
      );
    });

    it('warns of a wait for an id only after it has lasted 3 s', async () => {
      host.dns = [OWN, SECOND];
      const discovery = await started(1);
      const voter = await new Peer(SECOND, 1).greet();
      await host.pass(3200);
      assert.match(log.pop()!, /no response from 192\.0\.2\.2,.* on port 7001,/);
      host.dns = [OWN];
      await host.pass(10_000);
      assert.equal(discovery.id, 1);
      voter.run();
      await host.pass(2700);
      assert.deepEqual([discovery.id, log], [undefined, []]);
      await host.pass(500);
      assert.match(log.pop()!, /its claim is not confirmed by 192\.0\.2\.2/);
    });

    it('looks the name up every second, and every two minutes while the cluster is settled', async () => {
      const discovery = await started(2);
      const lookUpsIn = async (ms: number): Promise<number> => {
        host.lookUps = 0;
        await host.pass(ms);
        return host.lookUps;
      };
      discovery.follow({ nodeId: 1, quorate: [1, 2], setNodes: () => undefined });
      (await new Peer(SECOND, 2).greet()).run();
      assert.equal(await lookUpsIn(2000), 2);
      host.dns = [OWN, SECOND, SECOND];
      assert.deepEqual([await lookUpsIn(1000), await lookUpsIn(119_999), await lookUpsIn(1)], [1, 0, 1]);
    });

    it('keeps looking the name up in a cluster of one, whose other replicas may not be listed yet', async () => {
      (await started(1)).follow({ nodeId: 1, quorate: [1], setNodes: () => undefined });
      await host.pass(1500);
      host.dns = [OWN, SECOND];
      assert.equal((await sentTo(SECOND, 900)).length > 0, true);
    });
  });

  describe('when it leaves', () => {
    /** Starts voter 1, which has to wait for its turn because voter 3 is missing and a spare is about to vote. */
    async function waiting(settings = {}) {
      const discovery = await started(3, settings);
      const unfollow = discovery.follow({ nodeId: 1, quorate: [1, 2], setNodes: () => undefined });
      (await new Peer(SECOND, 2).greet()).run({ quorate: [1, 2] });
      const spare = (await new Peer(THIRD, FIRST_SPARE).greet()).run();
      await sentTo(SECOND, 10);
      void discovery.awaitTurn(stop.signal);
      return { unfollow, spare };
    }
    const phasesIn = async (ms: number): Promise<unknown[]> => [
      ...new Set((await sentTo(SECOND, ms)).map(({ phase }) => phase)),
    ];

    for (const limit of [8000, 1000])
      it(`leaves out of turn after ${limit === 8000 ? '8 s' : 'quorum.handover_timeout'}, with a warning`, async () => {
        await waiting(limit === 8000 ? {} : { quorum: { handover_timeout: limit } });
        assert.deepEqual([await phasesIn(limit - 1), log], [['waits'], []]);
        await host.pass(1);
        const warning = `COTERIE_W_MEMBER_LEAVING: leaves out of turn after ${limit} ms: node 3 is not ready`;
        assert.deepEqual([log, (await phasesIn(10)).at(-1)], [[warning], 'leaves']);
      });

    const reasons: Record<string, (parts: Awaited<ReturnType<typeof waiting>>) => void> = {
      'no replica is about to vote': ({ spare }) => spare.report({ phase: 'gone', turn: 0, size: 3 }),
      'its node has ended': ({ unfollow }) => unfollow(),
      'its process exits': () => stop.abort(),
    };
    for (const [reason, cause] of Object.entries(reasons))
      it(`stops waiting for its turn when ${reason}`, async () => {
        const parts = await waiting();
        assert.deepEqual(await phasesIn(0), ['waits']);
        assert.deepEqual(await phasesIn(100), []);
        cause(parts);
        assert.deepEqual([await phasesIn(20), log], [['leaves'], []]);
      });

    it('gives its id back in a last report, and then neither answers nor keeps a timer', async () => {
      const discovery = await started();
      const peer = await new Peer(SECOND, 2).greet();
      peer.report();
      await sentTo(SECOND);
      const closing = discovery.close();
      peer.report({ to: '' });
      discovery.vacate();
      await closing;
      const reports = (await sentTo(SECOND)).map(({ phase, claims }) => [phase, claims[0]!.released]);
      assert.deepEqual([reports, bound(), host.timers.size, host.lookUps], [[['gone', true]], [], 0, 1]);
    });
  });

  describe('look-ups of the name', () => {
    it('take a name that does not exist as one without addresses, and report any other failure', async () => {
      const answers: unknown[] = [];
      for (host.dns of [[OWN], dnsError('ENOTFOUND'), dnsError('EAI_AGAIN'), new Error('no process')])
        answers.push(await lookUp('shop', stop.signal));
      assert.deepEqual(answers, [
        { addresses: [OWN] },
        { addresses: [] },
        { addresses: [], failure: 'EAI_AGAIN' },
        { addresses: [], failure: 'Error: no process' },
      ]);
      assert.equal(host.timers.size, 0);
    });

    it('give up after 3 s', async () => {
      host.dns = undefined;
      let answer: unknown;
      void lookUp('shop', stop.signal).then((each) => (answer = each));
      await host.pass(2999);
      assert.equal(answer, undefined);
      await host.pass(1);
      assert.deepEqual(answer, { addresses: [], failure: 'no answer in 3000 ms' });
    });
  });

  describe('the address of this host', () => {
    it('is one that the name lists exactly, and an IPv4 address if there is one', () => {
      host.addresses = [OWN_6, OWN];
      const lists = [[OWN_6, SECOND, OWN], [SECOND, OWN_6], [`${OWN}0`], []];
      assert.deepEqual(lists.map(listedAddress), [OWN, OWN_6, undefined, undefined]);
    });

    it('is otherwise the source address of the route to a listed replica', async () => {
      assert.equal(await expectedAddress([SECOND], PORT), undefined);
      host.route = OWN;
      assert.deepEqual(
        [await expectedAddress([SECOND], PORT), await expectedAddress([], PORT)],
        [OWN, undefined],
      );
      host.route = OWN_6;
      assert.deepEqual([await expectedAddress([SECOND_6], PORT), bound()], [OWN_6, []]);
    });
  });

  describe('the warning of a wait', () => {
    const failed = { addresses: [], failure: 'EAI_AGAIN' };

    it('tells a failure of DNS from a missing route and from an empty name', () => {
      assert.match(addressWait('shop', failed), /^DNS: the look-up of shop fails \(EAI_AGAIN\)/);
      assert.match(addressWait('shop', { addresses: [SECOND] }), /^a route to .* shop: 192\.0\.2\.2$/);
      assert.match(addressWait('shop', { addresses: [] }), /which has none\. Check its spelling/);
    });

    it('blames DNS only if the replica is unlisted, and a second address only if that is silent', () => {
      const text = (cause: Wait['cause'], address: string, answer: object = failed): string =>
        idWait('shop', { addresses: [], ...answer }, { cause, addresses: [address] }, PORT);
      assert.match(text('unlisted', OWN), /^DNS: /);
      assert.match(text('unlisted', OWN, {}), /the name lacks this host's address 192\.0\.2\.1\./);
      assert.match(text('silent', OWN), /shop also lists 192\.0\.2\.1 of this host/);
      assert.match(text('silent', SECOND), /no response from 192\.0\.2\.2,/);
      assert.match(text('full', OWN), /all ids of voters and spares are taken/);
    });
  });
});
