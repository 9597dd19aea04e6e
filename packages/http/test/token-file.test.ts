import assert from 'node:assert/strict';
import type { EngineDescription } from '@coterie/sdk/define';
import { Tokens } from '../dist/access/tokens.js';
import { warnOfUnmatchedGrants } from '../dist/access/unmatched-grants.js';
import { tokensIn } from '../dist/daemon/token-file.js';

const TOKEN = 'made-up-token-0123456789abcdef';

describe('A token file', () => {
  const read = (words: string) => {
    const faults: string[] = [];
    const text = `# The billing service may call two methods.\n${TOKEN} ${words}\n`;
    const principal = new Tokens({ full: tokensIn(text, new Set(), (fault) => faults.push(fault)) }).find(
      TOKEN,
    );
    return { principal, faults };
  };

  for (const words of ['kv.set kv.size', 'kv.set, kv.size', 'kv.set,kv.size', 'kv.set , kv.size,'])
    for (const operator of ['', 'operator=ada ', 'operator=ada, ', 'operator=ada,'])
      it(`restricts a token to the names in "${operator}${words}"`, () => {
        const { principal, faults } = read(operator + words);
        assert.deepEqual([principal?.only, faults], [new Set(['kv.set', 'kv.size']), []]);
        if (operator !== '') assert.equal(principal?.operator, 'ada');
      });

  it('does not give a full token for a single name that follows the operator after a comma', () => {
    for (const name of ['kv.set', 'shop-2.order'])
      assert.deepEqual(read(`operator=ada,${name}`).principal?.only, new Set([name]));
  });

  it('accepts names, addresses, paths and distinguished names as operators', () => {
    for (const operator of [
      'ada',
      'ada.l+ci@example.org',
      'team/billing',
      'svc:billing',
      'cn=ada,dc=example.org',
    ]) {
      assert.deepEqual(read(`operator=${operator}`), { principal: { access: 'full', operator }, faults: [] });
      for (const separator of [' ', ','])
        assert.deepEqual(read(`operator=${operator}${separator}kv.set`).principal?.only, new Set(['kv.set']));
    }
  });

  it('has lines with any ending, and comments that begin at a blank or at the start of a line', () => {
    const [first, second, third] = [`${TOKEN}#1`, `${TOKEN}-2`, `${TOKEN}-3`];
    const text = `#${TOKEN}\r${first} # kv.set\r\n\t${second}\tkv.size\t#kv.set\n\n${third}\r\n${TOKEN}-4\nshort`;
    const faults: string[] = [];
    const entries = tokensIn(text, new Set(), (fault) => faults.push(fault));
    assert.deepEqual(entries, [first, { token: second, only: ['kv.size'] }, third]);
    assert.match(faults.join(), /^line 7: a token has at least 16/);
  });

  it('does not take a label or the end of a wrapped comment for a token', () => {
    const entriesIn = (text: string) => tokensIn(text, new Set(), () => undefined);
    for (const label of ['production-billing-service', 'Billing_Service_Token', 'BILLING_SERVICE_TOKEN'])
      assert.deepEqual(entriesIn(`${TOKEN} # used by\n${label}`), []);
    for (const random of ['qWeRtZuIoP-aSdFgHjK_lyXc', 'qwhvnzrtkdpslmxb'])
      assert.deepEqual(entriesIn(random), [random]);
  });

  it('may repeat a token, but a later line cannot change its rights', () => {
    const faults: string[] = [];
    const entriesIn = (text: string) => tokensIn(text, new Set(), (fault) => faults.push(fault));
    assert.deepEqual([entriesIn(`${TOKEN}\n${TOKEN}`), faults], [[TOKEN], []]);
    assert.deepEqual(entriesIn(`${TOKEN} kv.size\n${TOKEN}`), [{ token: TOKEN, only: ['kv.size'] }]);
    assert.deepEqual(faults, ['line 2: the token is listed with other rights too']);
  });

  function parse(...lines: string[]): { entries: unknown[]; faults: string[] } {
    const faults: string[] = [];
    const text = lines.join('\n').replaceAll('TOKEN', TOKEN);
    const entries = tokensIn(text, new Set(), (fault) => faults.push(fault));
    assert.doesNotMatch(faults.join(), /made-up/);
    return { entries, faults };
  }

  it('withdraws a full token that a later line was meant to restrict', () => {
    assert.deepEqual(parse('TOKEN', 'TOKEN kv.size').entries, []);
    assert.deepEqual(parse('TOKEN', 'TOKEN operator=ada').entries, [TOKEN]);
    assert.deepEqual(parse('TOKEN kv.set', 'TOKEN kv.size').entries, [{ token: TOKEN, only: ['kv.set'] }]);
  });

  it('reads the lines of the manual', () => {
    const only = ['shop.order', 'shop.events.settled'];
    const lines = ['TOKEN-1', 'TOKEN-2 operator=ada', `TOKEN-3 operator=ada ${only.join(' ')} # a comment`];
    assert.deepEqual(parse(...lines), {
      entries: [
        `${TOKEN}-1`,
        { token: `${TOKEN}-2`, operator: 'ada' },
        { token: `${TOKEN}-3`, operator: 'ada', only },
      ],
      faults: [],
    });
  });

  it('accepts tokens in hexadecimal and base64, UUIDs, and the passwords of a generator', () => {
    const tokens = [
      '0f'.repeat(32),
      '/u+Zm9vYmFyYmF6cXV4eA==',
      '-_Zm9vYmFyYmF6cXV4',
      crypto.randomUUID(),
      '$x7!Qp#2@Lm%9^Zr&4*k',
    ];
    assert.deepEqual(parse(...tokens), { entries: tokens, faults: [] });
  });

  const mistakes = [
    ...['TOKEN,kv.set', 'TOKEN, kv.set', 'TOKEN,set', 'TOKEN,operator=ada', 'TOKEN:kv.set', 'TOKEN=ada'],
    ...['TOKEN;kv.set', 'TOKEN;', 'TOKEN ; kv.set', 'TOKEN kv.set;kv.size', 'TOKEN operator=ada;kv.set'],
    ...[
      'TOKEN operator=ada,Kv.set',
      'TOKEN operator=cn=ada,k_v.set',
      'TOKEN Kv.set',
      'TOKEN operator=ada:kv.set',
    ],
    ...['TOKEN set', 'TOKEN operator=ada,set', 'TOKEN operator=cn=ada,set', 'TOKEN operator=ada,'],
    ...['"TOKEN"', "'TOKEN' kv.set", 'TOKEN \\', 'TOKEN kv.set operator=ada', 'TOKEN operator= kv.set'],
    ...['shop.events.settled', '  Shop.events.settled shop.order', 'kv.set', 'operator=ada-lovelace kv.set'],
    ...['-'.repeat(20), '='.repeat(20), '$SECRET_OF_BILLING', '${SECRET_OF_BILLING}', '%SECRET_OF_BILLING%'],
  ];
  for (const mistake of mistakes)
    it(`grants nothing for the line ${mistake} or the line before it, and names both`, () => {
      const { entries, faults } = parse('TOKEN-1', 'TOKEN-2', mistake, 'TOKEN-4');
      assert.deepEqual(entries, [`${TOKEN}-1`, `${TOKEN}-4`]);
      assert.equal(faults.length, 1);
      assert.match(faults[0]!, /^line 3: .*\. Line 2 is void too/);
    });

  it('voids only one line, also across comments and empty lines', () => {
    const { entries, faults } = parse('TOKEN-1', 'TOKEN-2', '', '# Billing', 'kv.set', 'kv.size');
    assert.deepEqual(entries, [`${TOKEN}-1`]);
    assert.deepEqual(
      faults.map((fault) => fault.match(/line \d(?=:| is)/gi)),
      [['line 5', 'Line 2'], ['line 6']],
    );
  });

  it('does not let another line revive a voided token', () => {
    assert.deepEqual(parse('TOKEN', 'kv.set', 'TOKEN').entries, []);
    assert.deepEqual(parse('TOKEN', 'TOKEN', 'kv.set').entries, []);
  });

  it('skips and reports a line that has commas in place of names', () => {
    for (const words of [',', 'operator=ada ,']) {
      const { principal, faults } = read(words);
      assert.equal(principal, undefined);
      assert.match(faults.join(), /^line 2: the names of a token/);
    }
  });
});

describe('The check of grants', () => {
  const kv = { name: 'kv', commands: ['set'], queries: ['size'], events: ['changed', 'cleared'] };
  async function warnings(access: 'full' | 'read', only: string[], isRunning = true): Promise<string[]> {
    const said: string[] = [];
    await warnOfUnmatchedGrants(
      new Tokens({ [access]: [`${TOKEN}-unrestricted`, { token: TOKEN, operator: 'ada', only }] }),
      [{ name: 'kv', service: 1000 }],
      () =>
        isRunning ? Promise.resolve(kv as unknown as EngineDescription) : Promise.reject(new Error('absent')),
      (text) => said.push(text),
    );
    return said;
  }

  const unmatched = [
    ['full', 'kv.sett', /kv\.sett, but kv has no such command/],
    ['full', 'kv.*', /kv\.\*, but kv has no such command/],
    ['full', 'kv.changed', /kv\.changed, but kv has no such command/],
    ['full', 'shop.order', /the engine shop, which is not served/],
    ['read', 'kv.set', /the command kv\.set, but is read-only/],
  ] as const;
  for (const [access, grant, message] of unmatched)
    it(`warns about ${grant} in a ${access} token`, async () => {
      const said = await warnings(access, [grant, 'kv.size']);
      assert.equal(said.length, 1);
      assert.match(said[0]!, /^COTERIE_W_HTTP_GRANT: the token of ada names /);
      assert.match(said[0]!, message);
    });

  it('warns at most ten times, and shows little of a word that may be a second token', async () => {
    const said = await warnings(
      'full',
      Array.from({ length: 11 }, (_, at) => `${TOKEN}.${at}`),
    );
    assert.equal(said.length, 10);
    assert.match(said[0]!, /the engine made-up-toke, which/);
  });

  it('is silent about names that match, and about an engine that does not answer', async () => {
    assert.deepEqual(await warnings('full', ['kv.set', 'kv.size', 'kv.events.changed']), []);
    assert.deepEqual(await warnings('full', ['kv.sett'], false), []);
  });
});
