import assert from 'node:assert/strict';
import { join, type Member } from '@coterie/member';
import { defineEngine, table } from '@coterie/sdk/define';

const tally = defineEngine({
  name: 'tally',
  durable: false,
  tables: { sums: table<number>() },
  settings: { factor: 1 },
  commands: {
    add({ sums, settings }, amount: number) {
      const sum = (sums.get('all') ?? 0) + amount * settings.factor;
      sums.set('all', sum);
      return sum;
    },
  },
});

describe('A member with a definition', function () {
  this.timeout(60_000);
  let members: readonly Member[] = [];
  afterEach(() => Promise.all(members.map((member) => member.close())));

  it('runs it with its settings, and gives one typed client until that is closed', async () => {
    members = await join.local(1, { engines: [tally], settings: { tally: { factor: 10 } } });
    const [member] = members as [Member];
    const client = member.use(tally);
    const sum: number = await client.add(1);
    assert.equal(sum, 10);
    assert.equal(member.use(tally), client);
    await client.close();
    assert.equal(await member.use(tally).add(2), 30);
    await member.close();
    await assert.rejects(member.use(tally).add(3), { code: /^COTERIE_E_(CLIENT_CLOSED|MEMBER_ENDED)$/ });
  });

  it('says so if join was not given the engine', async () => {
    members = await join.local(1);
    assert.throws(() => members[0]!.use(tally), /does not run the engine tally: add it to "engines"/);
  });

  it('refuses it as it would a package, and refuses what is no engine', async () => {
    const locks = defineEngine({
      name: 'locks',
      durable: false,
      tables: {},
      commands: { f: () => 1 },
    });
    const wrong = [
      [{ engines: [locks] }, /has the name locks too/],
      [{ engines: [tally], settings: { tally: { factor: 'much' } } }, /factor/],
      [{ engines: [tally], settings: { taly: { factor: 10 } } }, /section "taly".* Did you mean "tally"/],
      [{ engines: [tally], settings: { other: { colour: 'red' } } }, /section "other"/],
      [{ engines: [{}] as never }, /"engines" takes definitions/],
      [{ engines: [new URL('data:text/javascript,')] }, /exports no engine/],
      [{ engines: [new URL('missing.js', import.meta.url)] }, /importing .*missing\.js failed/],
    ] as const;
    for (const [options, message] of wrong)
      await assert.rejects(join.local(1, options), { code: 'COTERIE_E_MEMBER_OPTIONS', message });
  });
});
