import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, program, root, ROOT, untilNone } from '@coterie/test-support';
import { coteried } from '@coterie/test-support/cluster/nodes';
import { messages } from '@coterie/test-support/cluster/scenarios';
import { withRing } from '@coterie/test-support/cluster/with-ring';

const PATIENCE = 30_000;
/** The kernel counts CPU time in ticks of 10 ms, and an idle ring passes its token less than twice a second. */
const MIN_MEASURED_SECONDS = 5;

/** Runs coteried and waits for its end. */
function run(...args: string[]): Promise<{ code: number; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [coteried, '--project', ROOT, ...args], (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code), output: stdout + stderr });
    });
  });
}

/** Seconds of processor time that a process has used. */
function used(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  const ticks = Number(fields[11]) + Number(fields[12]);
  return ticks / 100;
}

/** Returns a check of the mean usage since this call. It names the first process that is above a limit. */
function excessOf(pids: readonly number[]): () => string | undefined {
  const before = pids.map(used);
  const began = performance.now();
  return () => {
    const seconds = (performance.now() - began) / 1000;
    if (seconds < MIN_MEASURED_SECONDS) return 'the measurement is too short';
    for (const [i, pid] of pids.entries()) {
      const share = (100 * (used(pid) - before[i]!)) / seconds;
      const [, kilobytes] = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))!;
      if (share >= 3) return `node ${i + 1} takes ${share.toFixed(1)} %`;
      if (Number(kilobytes) * 1024 >= 130e6) return `node ${i + 1} has ${kilobytes} kB`;
    }
    return undefined;
  };
}

describeWith([program('setpriv')], 'an idle daemon in a ring of three', () => {
  it('uses less than 3 % of a processor and 130 MB', async () => {
    await withRing({ nodes: 3 }, async (cluster) => {
      const pids = cluster.nodes.map(({ pid }) => pid);
      await untilNone(excessOf(pids), 'an idle ring', PATIENCE);
    });
  }).timeout(120_000);
});

describeWith([program('setpriv')], 'a second daemon', () => {
  it('is refused in the run folder or on the port of the first, which continues', async () => {
    await withRing({ nodes: 2 }, async (cluster) => {
      const own = join(cluster.folder, '1');
      const config = ['-f', '-c', join(own, 'corosync.conf'), '--node', '1'];
      const other = ['--state-dir', join(cluster.folder, 'other-state')];
      const sameRunDir = await run(...config, ...other, '--run-dir', cluster.node(1).runDir);
      assert.equal(sameRunDir.code, 6, sameRunDir.output);
      assert.match(sameRunDir.output, /another daemon answers on .*coteried\.sock \[COTERIE_E_IPC_IN_USE\]/);
      const samePort = await run(...config, ...other, '--run-dir', join(cluster.folder, 'other-run'));
      assert.equal(samePort.code, 7, samePort.output);
      assert.match(samePort.output, /UDP port 127\.0\.0\.1:\d+ is already in use \[COTERIE_E_UDP_PORT\]/);
      await messages([[300, 10]]).run(cluster);
    });
  }).timeout(90_000);
});

describeWith([root, program('setpriv'), program('unshare')], 'a daemon whose disk is full', () => {
  it('stays in its ring and joins the next one', async () => {
    const prefix = (node: number, folder: string) => {
      // The mount hides the state folder only on node 1, because other nodes restart and need theirs.
      if (node !== 1) return [];
      const mount = `mount -t tmpfs -o size=64k none ${folder}/${node}/state && exec "$@"`;
      return ['unshare', '--mount', 'sh', '-c', mount, 'sh'];
    };
    await withRing({ nodes: 3, token: 1000, prefix }, async (cluster) => {
      const first = cluster.node(1);
      const disk = join('/proc', `${first.pid}`, 'root', cluster.folder, '1', 'state');
      assert.throws(() => writeFileSync(join(disk, 'everything'), Buffer.alloc(64 * 1024)), {
        code: 'ENOSPC',
      });
      await cluster.node(3).kill();
      await cluster.agree([1, 2], PATIENCE);
      await cluster.node(3).start();
      await cluster.agree([1, 2, 3], PATIENCE);
      await messages([[300, 10]]).run(cluster);
      assert.doesNotMatch(first.log(), /ENOSPC/);
    });
  }).timeout(60_000);
});

const needs = [root, program('setpriv'), program('setsid'), program('unshare')];
describeWith(needs, 'a daemon that gets SIGINT from its terminal', () => {
  it('still writes the reason of its end to the system log', async () => {
    // A script replaces `logger` and writes to a file, because the terminal's signal also reaches the program that passes the lines on.
    const system = [
      'cd "$0" && printf "#!/bin/sh\\nexec cat >>$0/syslog\\n" >logger && chmod +x logger && PATH="$0:$PATH"',
      'mkdir dev && mount -t tmpfs none dev && touch dev/log dev/null && mount --bind /dev/null dev/null',
      'mount --move dev /dev && exec "$@"',
    ].join(' && ');
    const prefix = (_: number, folder: string) => [
      'setsid',
      'unshare',
      '--mount',
      'sh',
      '-c',
      system,
      folder,
    ];
    const sections = 'logging {\n  to_syslog: yes\n}';
    await withRing({ nodes: 1, token: 1000, prefix, sections }, async (cluster) => {
      const node = cluster.node(1);
      process.kill(-node.pid, 'SIGINT');
      await untilNone(() => (node.running ? 'it runs' : undefined), 'the end of the daemon', PATIENCE);
      node.crash = undefined;
      const told = () => readFileSync(join(cluster.folder, 'syslog'), 'utf8');
      await untilNone(() => (/ended: SIGINT/.test(told()) ? undefined : told()), 'its last line', PATIENCE);
    });
  }).timeout(90_000);
});

describe('coteried -t', () => {
  it('reports all mistakes of a configuration at once, with their lines', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coteried-mistakes-'));
    const file = join(folder, 'corosync.conf');
    const lines = [
      'totem {',
      '  version: 2',
      '  cluster_name: mistaken',
      '  transport: udpu',
      '  tokn: 3000',
      '  token: soon',
      '}',
      'nodelist {',
      '  node {',
      '    ring0_addr: 127.0.0.1',
      '    nodeid: 1',
      '  }',
      '  node {',
      '    ring0_addr: 127.0.0.1',
      '    nodeid: 1',
      '  }',
      '}',
    ];
    writeFileSync(file, `${lines.join('\n')}\n`);
    const { code, output } = await run('-t', '-c', file);
    rmSync(folder, { recursive: true });
    assert.equal(code, 3);
    for (const wanted of [/conf:5: warning: .*tokn.*token/, /conf:6: error: .*token/])
      assert.match(output, wanted);
  }).timeout(60_000);

  it('checks the settings that corosync-qdevice reads', async () => {
    const file = join(tmpdir(), `coteried-device-${process.pid}.conf`);
    const lines = [
      'totem {',
      '  version: 2',
      '  cluster_name: device',
      '  transport: udpu',
      '  crypto_cipher: none',
      '}',
      'nodelist {',
      '  node {',
      '    ring0_addr: 127.0.0.1',
      '    nodeid: 1',
      '  }',
      '}',
      'quorum {',
      '  provider: corosync_votequorum',
      '  device {',
      '    model: net',
      '    votes: 1',
      '    net {',
      '      host: qnetd.example',
      '      port: 5403',
      '      algorithm: ffsplit',
      '      tie_breaker: 1',
      '      tls: off',
      '    }',
      '    heuristics {',
      '      mode: sync',
      '      exec_ping: /bin/ping -q -c 1 127.0.0.1',
      '    }',
      '  }',
      '}',
    ];
    const text = `${lines.join('\n')}\n`;
    try {
      writeFileSync(file, text);
      assert.deepEqual(await run('-t', '-c', file), { code: 0, output: `${file}: no errors\n` });
      writeFileSync(file, text.replace('algorithm', 'algorthm').replace('mode: sync', 'mode: always'));
      const { code, output } = await run('-t', '-c', file);
      // The daemon runs with both, as corosync does.
      assert.equal(code, 0);
      for (const wanted of [/conf:21: warning: .*algorthm.*algorithm/, /conf:26: warning: .*mode/])
        assert.match(output, wanted);
    } finally {
      rmSync(file, { force: true });
    }
  }).timeout(60_000);
});
