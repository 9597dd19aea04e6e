import assert from 'node:assert/strict';
import type { EngineDescription } from '@coterie/sdk/define';
import { Tokens } from '../dist/access/tokens.js';
import { warnOfUnmatchedGrants } from '../dist/access/unmatched-grants.js';
import { secretsOf } from '../dist/daemon/credentials.js';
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
    assert.deepEqual(read('operator=ada,').principal, { access: 'full', operator: 'ada' });
  });

  it("keeps other commas in an operator's name", () => {
    assert.deepEqual(read('operator=cn=ada,ou=ops').principal, { access: 'full', operator: 'cn=ada,ou=ops' });
  });

  it('has lines with any ending, and comments that begin at a blank or at the start of a line', () => {
    const [first, second, third] = [`${TOKEN}#1`, `${TOKEN}-2`, `${TOKEN}-3`];
    const text = `#${TOKEN}\r${first} # kv.set\r\n\t${second}\tkv.size\t#kv.set\n\n${third}\r\nshort`;
    const faults: string[] = [];
    const entries = tokensIn(text, new Set(), (fault) => faults.push(fault));
    assert.deepEqual(entries, [first, { token: second, only: ['kv.size'] }, third]);
    assert.match(faults.join(), /^line 6: a token has at least 16/);
  });

  it('may repeat a token, but a later line cannot change its rights', () => {
    const faults: string[] = [];
    const entriesIn = (text: string) => tokensIn(text, new Set(), (fault) => faults.push(fault));
    assert.deepEqual([entriesIn(`${TOKEN},\n${TOKEN},`), faults], [[`${TOKEN},`], []]);
    assert.deepEqual(entriesIn(`${TOKEN} kv.size\n${TOKEN}`), [{ token: TOKEN, only: ['kv.size'] }]);
    assert.deepEqual(faults, ['line 2: the token is listed with other rights too']);
  });

  function warningsAbout(line: string): string[] {
    const said: string[] = [];
    const files = { texts: { token_file: `# A comment\n${line}\n` }, faults: [] };
    const { tokens } = secretsOf({} as never, files, (text) => said.push(text));
    assert.ok(tokens.find(line.split(' ')[0]!), 'the token keeps working as it is written');
    return said;
  }

  for (const line of ['T, kv.set', 'T,kv.set,kv.size', 'T,operator=ada', 'T,Z9', '"T" kv.set', "'T'"])
    it(`warns that the token in the line ${line} includes a comma or quotes`, () => {
      assert.deepEqual(warningsAbout(line.replace('T', TOKEN)), [
        'COTERIE_W_HTTP_CREDENTIALS: token_file: line 2: a token extends to the first blank, so this one includes a comma or quotes',
      ]);
    });

  it("warns if an operator's name seems to include a mistyped grant", () => {
    for (const name of ['ada,Kv.set', 'ada,KV.SET,KV.size', 'cn=ada,k_v.set'])
      assert.deepEqual(warningsAbout(`${TOKEN} operator=${name}`), [
        "COTERIE_W_HTTP_CREDENTIALS: token_file: line 2: the operator's name seems to include a grant, which has no effect there. Engine names are in lower case",
      ]);
    for (const name of ['ada,kv.set', 'cn=ada,dc=example.org', 'ada.l,ops'])
      assert.deepEqual(warningsAbout(`${TOKEN} operator=${name}`), []);
  });

  it('does not warn about commas after the token, or a single quote', () => {
    for (const line of [`${TOKEN} kv.set, kv.size,`, `"${TOKEN}`, `"a"${TOKEN}`, `${TOKEN}"a"`])
      assert.deepEqual(warningsAbout(line), []);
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
