import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { HostNames, hostNames, type IpVersion, Resolver } from '@coterie/contract/transport';

describe('the choice of an address', () => {
  let queries: string[];
  let answer: () => Promise<readonly string[]>;
  let names: HostNames;

  beforeEach(() => {
    queries = [];
    answer = async () => ['192.0.2.1', '2001:db8::1', '192.0.2.9', '2001:db8::9'];
    names = new HostNames((name, family) => {
      queries.push(`${name} ${family}`);
      return answer();
    });
  });

  const cases: [IpVersion, string, string][] = [
    ['ipv6-4', 'me 0', '2001:db8::1'],
    ['ipv4-6', 'me 0', '192.0.2.1'],
    ['ipv4', 'me 4', '192.0.2.1'],
    ['ipv6', 'me 6', '2001:db8::1'],
  ];
  for (const [version, query, address] of cases) {
    it(`takes one query and the first address with ${version}`, async () => {
      assert.equal((await new Resolver(version, names).own('me')).address, address);
      assert.deepEqual(queries, [query]);
    });
  }

  it('takes the second family without a second query', async () => {
    answer = async () => ['192.0.2.1'];
    assert.deepEqual(await new Resolver('ipv6-4', names).own('me'), { address: '192.0.2.1', family: 4 });
    assert.deepEqual(queries, ['me 0']);
  });

  it('begins with the answer that the executive has got, and asks again after that', async () => {
    await names.lookUp('two', 'ipv4').addresses;
    answer = async () => ['192.0.2.7'];
    const { resolve } = new Resolver('ipv4', names);
    assert.deepEqual([await resolve('two', 4), await resolve('two', 4)], ['192.0.2.1', '192.0.2.7']);
  });

  it('does not follow round-robin DNS', async () => {
    const { resolve } = new Resolver('ipv4', names);
    await resolve('two', 4);
    answer = async () => ['192.0.2.9', '192.0.2.1'];
    assert.equal(await resolve('two', 4), '192.0.2.1');
  });

  it('gives up on a slow lookup of the own name, and uses its answer later', async () => {
    let respond!: (addresses: string[]) => void;
    answer = () => new Promise((resolve) => (respond = resolve));
    // The lookup has been in flight for a minute.
    Object.assign(names.lookUp('me', 'ipv4'), { began: performance.now() - 60_000 });
    const resolver = new Resolver('ipv4', names);
    await assert.rejects(resolver.own('me'), /has not answered yet/);
    respond(['192.0.2.1']);
    await new Promise(setImmediate);
    assert.equal((await resolver.own('me')).address, '192.0.2.1');
    assert.deepEqual(queries, ['me 4']);
  });
});

describe("this machine's resolver", function () {
  this.timeout(30_000);
  /** A label of this length is refused without a name server. */
  const impossible = `${'x'.repeat(64)}.invalid`;

  it('answers with addresses or with the code of getaddrinfo', async () => {
    assert.ok((await hostNames.lookUp('localhost', 'ipv4').addresses).includes('127.0.0.1'));
    await assert.rejects(hostNames.lookUp(impossible, 'ipv4').addresses, /getaddrinfo E[A-Z_]+ x+/);
  });

  for (const [where, prelude] of [
    ['in a child process', 'dns.lookup = () => process.exit(3); syncBuiltinESMExports();'],
    ['in the program, if no child process starts', "process.execPath = '/nonexistent';"],
  ]) {
    it(`runs ${where}, and lets the program end`, () => {
      const program = `
        import dns from 'node:dns/promises';
        import { syncBuiltinESMExports } from 'node:module';
        import { resolveByHost } from '@coterie/contract/transport';
        ${prelude}
        console.log(await resolveByHost('localhost', 4));`;
      const options = { cwd: import.meta.dirname, encoding: 'utf8', timeout: 25_000 } as const;
      const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program], options);
      assert.deepEqual({ status, stdout }, { status: 0, stdout: '127.0.0.1\n' });
    });
  }
});
