import assert from 'node:assert/strict';
import { cpSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Member } from '@coterie/sdk';
import { describeWith, freeUdpPorts, program, ROOT } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { transportConformance, type Demand } from '@coterie/testkit';
import { LEAKS, PLANTED_BUGS, type PlantedBug } from './transport-bugs.js';

describeWith([program('git')], 'The conformance kit for transports', function () {
  this.timeout(180_000);
  let workshop: Workshop;
  let folders: Record<PlantedBug['of'], string>;

  before(() => {
    workshop = new Workshop();
    folders = { 'my-loop': workshop.generate('transport', 'my-loop'), tls: join(workshop.folder, 'tls') };
    workshop.run(folders['my-loop'], 'tsc', '-b');
    cpSync(join(ROOT, 'examples/tls'), folders.tls, { recursive: true });
  });
  after(() => workshop.remove());

  function kitWith({ of, change }: PlantedBug, strict = true): readonly Demand[] {
    return transportConformance({
      folder: workshop.spoil(folders[of], ...change),
      name: of,
      members,
      strict,
    });
  }

  async function mustNotice(bug: PlantedBug, strict = true): Promise<void> {
    const demand = kitWith(bug, strict).find(({ title }) => title === bug.title);
    assert.ok(demand, bug.title);
    await assert.rejects(demand.run(), bug.failure);
  }

  describe('fails a transport that', () => {
    // These mostly wait for a timeout, so they wait together.
    const waiting = PLANTED_BUGS.filter(({ title }) => title !== LEAKS);
    let results: PromiseSettledResult<void>[];
    before(async () => void (results = await Promise.allSettled(waiting.map((bug) => mustNotice(bug)))));
    for (const [i, { what }] of waiting.entries())
      it(what, () => assert.ifError((results[i] as PromiseRejectedResult).reason));
    for (const bug of PLANTED_BUGS.filter(({ title }) => title === LEAKS))
      it(bug.what, () => mustNotice(bug));
  });

  it('has a planted bug for each of its tests', () => {
    const all = kitWith(PLANTED_BUGS.find(({ what }) => what.includes('learnsMembers'))!);
    assert.deepEqual(new Set(PLANTED_BUGS.map(({ title }) => title)), new Set(all.map(({ title }) => title)));
  });

  it('notices the worst bugs without strict too', async () => {
    const worst = ['never reconnects', 'ignores the key', 'hangs in close if it has a key'];
    await Promise.all(
      worst.map((name) =>
        mustNotice(
          PLANTED_BUGS.find(({ what }) => what === name)!,
          false,
        ),
      ),
    );
  });

  it('passes the generated transport of the previous release', async function () {
    // The first test that needs the release builds it.
    this.timeout(900_000);
    const template = join(await releasedProject(), 'templates/transport/src');
    const folder = workshop.generate('transport', 'old');
    for (const file of readdirSync(template)) {
      const source = readFileSync(join(template, file), 'utf8');
      writeFileSync(
        join(folder, 'src', file),
        source.replaceAll('__name__', 'old').replaceAll('__Name__', 'Old'),
      );
    }
    workshop.run(folder, 'tsc', '-b');
    await Promise.all(transportConformance({ folder, name: 'old', members }).map(({ run }) => run()));
  });
});

for (const [name, from] of [
  ['udpu', 'transport-udp'],
  ['knet', 'transport-knet'],
] as const) {
  describe(`Transport ${name}`, function () {
    this.timeout(60_000);
    const folder = join(ROOT, 'packages', from);
    // udpu tells nodes apart only by their addresses, as in corosync.
    const apart = async (count: number): Promise<Member[]> =>
      (await members(count)).map((member) => ({ ...member, address: `127.0.0.${member.nodeId}` }));
    for (const { title, run } of transportConformance({ folder, name, members: apart, strict: true }))
      it(title, run);
  });
}

/** Members at free ports of this machine. */
async function members(count: number): Promise<Member[]> {
  const ports = await freeUdpPorts(count);
  return ports.map((port, i) => ({ nodeId: i + 1, address: '127.0.0.1', port }));
}
