import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AdminClient } from '@coterie/engine-admin/client';
import { CfgClient } from '@coterie/engine-cfg/client';
import { freeUdpPorts, killAll, until } from '@coterie/test-support';
import { Coterie } from '../coterie.js';

const root = join(import.meta.dirname, '../../../..');
const ALL = [1, 2, 3];

describe('coterie config apply and reload, with a file for each daemon', function () {
  this.timeout(240_000);
  const daemons = new Map<number, ChildProcess>();
  const logs = new Map<number, string>();
  let folder: string;
  let ports: number[];

  const path = (node: number): string => join(folder, `${node}`, 'corosync.conf');
  const read = (node: number): string => readFileSync(path(node), 'utf8');
  const runDir = (node: number): string => join(folder, `${node}`, 'run');
  const order = (node: number): string => join(folder, `kill-${node}`);
  const text = (token: number, nodes = ALL, debug = 'off'): string =>
    `totem {\n  version: 2\n  cluster_name: apply\n  config_version: 1\n  crypto_cipher: none\n  crypto_hash: none\n  token: ${token}\n}\n` +
    `quorum {\n  provider: corosync_votequorum\n}\nlogging {\n  to_syslog: no\n  debug: ${debug}\n}\nnodelist {\n` +
    nodes
      .map(
        (id) =>
          `  node {\n    nodeid: ${id}\n    ring0_addr: 127.0.0.1\n    ring0_port: ${ports[id - 1]}\n  }\n`,
      )
      .join('') +
    '}\n';

  function start(node: number): void {
    const places = [
      '-c',
      path(node),
      '--run-dir',
      runDir(node),
      '--state-dir',
      join(folder, `${node}`, 'state'),
    ];
    const program = join(root, 'packages/core/bin/coteried.js');
    const child = spawn(
      process.execPath,
      [
        '--import',
        join(import.meta.dirname, 'kill-at-write.js'),
        program,
        '-f',
        '--node',
        `${node}`,
        '--project',
        root,
        ...places,
      ],
      { env: { ...process.env, KILL_AT: order(node) } },
    );
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => logs.set(node, (logs.get(node) ?? '') + chunk.toString()));
    daemons.set(node, child);
  }

  async function coterie(node: number, ...args: string[]): Promise<{ code: number | null; all: string }> {
    const command = new Coterie([...args, '--run-dir', runDir(node)], folder);
    const code = await command.code();
    return { code, all: command.out + command.err };
  }

  function apply(node: number, content: string): ReturnType<typeof coterie> {
    writeFileSync(join(folder, 'new.conf'), content);
    return coterie(node, 'config', 'apply', 'new.conf');
  }

  /** Waits until these nodes form a ring, and all have put their files into force. */
  async function agreed(nodes = ALL): Promise<void> {
    const check = async (): Promise<boolean> => {
      if (new Set(nodes.map(read)).size > 1) return false;
      await using client = await CfgClient.connect({ runDir: runDir(nodes[0]!) });
      const result = await client.reload();
      const unchanged = result.nodes.filter(({ changed }) => !changed.includes('totem.token'));
      return result.applied && result.nodes.length === nodes.length && unchanged.length === nodes.length;
    };
    await until(
      () => check().catch(() => false),
      () => [...logs.values()].map((log) => log.slice(-2000)).join('\n\n'),
      60_000,
      250,
    );
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-apply-'));
    ports = await freeUdpPorts(3);
    logs.clear();
    for (const node of ALL) {
      mkdirSync(runDir(node), { recursive: true });
      writeFileSync(path(node), text(2000), { mode: 0o600 });
      start(node);
    }
    await agreed();
  });

  afterEach(async () => {
    await killAll([...daemons.values()]);
    rmSync(folder, { recursive: true, force: true });
  });

  it('installs a file everywhere or nowhere, also if the command is killed', async () => {
    const refused = await apply(1, text(2000).replace('token: 2000', 'token: soon'));
    assert.equal(refused.code, 1, refused.all);
    assert.deepEqual(ALL.map(read), [text(2000), text(2000), text(2000)]);

    const applied = await apply(2, text(2100));
    assert.equal(applied.code, 0, applied.all);
    assert.match(applied.all, /^- {2}token: 2000\n\+ {2}token: 2100$/m);
    for (const node of ALL) {
      assert.match(read(node), /config_version: 2\n[^]*token: 2100\n/);
      assert.equal(readFileSync(`${path(node)}.previous`, 'utf8'), text(2000));
      assert.equal(statSync(path(node)).mode & 0o777, 0o600);
    }
    assert.match((await coterie(3, 'db', 'get', 'totem.token')).all, /2100/);

    const supervising = await apply(
      1,
      `${text(2100)}sam {\n  process {\n    name: a\n    command: true\n  }\n}\n`,
    );
    assert.match(supervising.all, /a ring without a key cannot change sam\.process\.name/);

    writeFileSync(join(folder, 'new.conf'), text(2200));
    const command = new Coterie(['config', 'apply', 'new.conf', '--run-dir', runDir(1)], folder);
    const staging = watch(
      join(folder, '3'),
      (_, name) => name === 'corosync.conf.new-3' && command.child.kill('SIGKILL'),
    );
    await command.code().finally(() => staging.close());
    await until(() => ALL.every((node) => read(node).includes('token: 2200')), 'the new file', 60_000);
  });

  it('leaves whole files and one configuration if a daemon is killed at any step', async () => {
    let token = 2000;
    for (const [step, victims, committed] of [
      ['after open .*conf.new', [1], false],
      ['after open .*previous.new', [3], false],
      ['before rename .*previous.new', [1], true],
      ['before rename .*conf.new', [2, 3], true],
      ['after rename .*conf.new', [1], true],
    ] as const) {
      const [old, next] = [read(1), ++token];
      for (const node of victims) writeFileSync(order(node), step);
      const deaths = victims.map((node) => once(daemons.get(node)!, 'exit'));
      await using admin = await AdminClient.connect({ runDir: runDir(1) });
      const applied = admin.apply(text(next)).then(
        () => true,
        () => false,
      );
      await Promise.all(deaths);
      assert.ok(!victims.some((node) => existsSync(order(node))), `not killed at "${step}"`);
      for (const file of ALL.map(read))
        if (file !== old)
          assert.match(file, new RegExp(`^totem [^]*token: ${next}\\n[^]*checksum \\w{16}\\n$`), step);
      for (const node of victims) start(node);
      const answered = await applied;
      await agreed();
      if (committed || answered) assert.match(read(1), new RegExp(`token: ${next}\\n`), step);
    }
  });

  it('reports files that differ in what must agree, and removes a running node', async () => {
    const difference = new RegExp(
      'totem.token is \\d+ on nodes 1, 2 but \\d+ on node 3'.replaceAll(' ', '\\s+'),
    );
    const isReported = async (): Promise<boolean> => difference.test((await coterie(1, 'status')).all);
    writeFileSync(path(3), text(2500));
    await until(isReported, 'the difference, before a reload', 60_000, 1500);
    const differing = await coterie(1, 'reload');
    assert.equal(differing.code, 0, differing.all);
    assert.match(differing.all, difference);
    assert.doesNotMatch(differing.all, /All nodes use/);

    writeFileSync(path(3), text(2000, [3, 2, 1], 'on'));
    assert.match((await coterie(1, 'reload')).all, /All nodes use the new configuration/);
    await until(async () => !(await isReported()), 'the end of the difference', 60_000, 1500);

    writeFileSync(path(3), text(2000, [1, 2]));
    assert.equal((await coterie(1, 'reload')).code, 1);
    for (const node of [1, 2]) writeFileSync(path(node), text(2000, [1, 2]));
    const removal = await coterie(1, 'reload');
    assert.equal(removal.code, 0, removal.all);
    assert.match(removal.all, /Node 3 is no longer in the cluster/);
    await agreed([1, 2]);
  });
});
