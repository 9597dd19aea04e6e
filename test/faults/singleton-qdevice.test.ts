import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { launch, rotate } from '@coterie/test-support';
import { bootRecorder, overlaps, runsOf, successorOf } from './overlaps.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

const PAIR = [1, 2];
const QNETD = 3;
const HEARTBEAT_MS = 8000;
const DELAYED = /may still count the vote of the quorum device/;

interface Pair {
  readonly holder: number;
  readonly standby: number;
  /** The holder's corosync-qdevice. */
  readonly device: ChildProcess;
}

function serve(site: Site, id: number, program: string, ...args: readonly string[]): ChildProcess {
  const { machine } = site.node(id);
  machine.write(`/run/${program}/.keep`, '');
  return launch(machine.command(program, '-f', ...args), { log: join(site.folder, `${program}-${id}.log`) });
}

async function hasVotes(site: Site, id: number, votes: number): Promise<void> {
  await site.until(`${votes} votes on node ${id}`, async () => {
    const { output } = await site.node(id).machine.run('corosync-quorumtool', '-s');
    return new RegExp(`^Total votes: +${votes}$`, 'm').test(output) ? undefined : output;
  });
}

async function isAlone(site: Site, id: number, quorate: boolean): Promise<void> {
  await site.until(`the verdict on node ${id}`, () => {
    const { quorum } = site.node(id).client;
    return quorum?.members.length === 1 && quorum.quorate === quorate ? undefined : JSON.stringify(quorum);
  });
}

function scenario(
  algorithm: string,
  title: string,
  run: (site: Site, pair: Pair) => Promise<void>,
): Scenario {
  // With lms, the device has one vote by default, and must not be given any.
  const votes = algorithm === 'lms' ? [] : ['votes: 1'];
  const net = ['net {', `host: node${QNETD}`, `algorithm: ${algorithm}`, 'tls: off', '}'];
  return {
    title: `${title}, with ${algorithm}`,
    corosync: 'cannot',
    totem: ['failure_timeout: 3000'],
    quorum: ['device {', 'model: net', ...votes, ...net, '}'],
    async run(site) {
      site.list(PAIR, PAIR);
      serve(site, QNETD, 'corosync-qnetd', '-s', 'off');
      const holder = await bootRecorder(site, PAIR);
      const devices = PAIR.map((id) => serve(site, id, 'corosync-qdevice'));
      for (const id of PAIR) await hasVotes(site, id, 3);
      await run(site, { holder, standby: 3 - holder, device: devices[holder - 1]! });
      assert.deepEqual(overlaps(site), []);
    },
  };
}

async function cutOff(site: Site, node: number): Promise<void> {
  await site.hosts.cable(node, 0).cut();
  await successorOf(site, node);
  await isAlone(site, node, false);
}

describeScenarios('A singleton on two nodes with corosync-qnetd', [
  ...rotate(0, ['ffsplit', 'lms']).flatMap((algorithm) => [
    scenario(algorithm, 'moves without an overlap when its node is cut off', (site, { holder }) =>
      cutOff(site, holder),
    ),
    scenario(algorithm, 'stays when the standby is cut off', async (site, { holder, standby }) => {
      await site.hosts.cable(standby, 0).cut();
      await isAlone(site, holder, true);
      await isAlone(site, standby, false);
      const { records } = runsOf(site)[0]!;
      await site.until('more records', () =>
        runsOf(site)[0]!.records > records + 50 ? undefined : 'none come',
      );
      assert.equal(runsOf(site).length, 1);
    }),
  ]),
  scenario(
    'ffsplit',
    'moves without an overlap when the winner of a split loses the server',
    async (site) => {
      await site.hosts.cut(1, 2);
      await isAlone(site, 2, false);
      await successorOf(site, 2);
      // The server's last message from node 1 has to be a heartbeat, as in a split that lasts.
      await delay(HEARTBEAT_MS);
      await cutOff(site, 1);
    },
  ),
  scenario(
    'ffsplit',
    'moves without an overlap when its device dies before the cut',
    (site, { holder, device }) => {
      device.kill('SIGKILL');
      return cutOff(site, holder);
    },
  ),
  scenario(
    'ffsplit',
    'does not wait for the device when its daemon is killed',
    async (site, { holder, standby }) => {
      await site.node(holder).kill();
      await successorOf(site, holder);
      assert.doesNotMatch(site.node(standby).log(), DELAYED);
    },
  ),
]);
