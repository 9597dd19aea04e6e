import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { describeWith, program, root, temporaryFolder } from '@coterie/test-support';

const realtime = new URL('../../dist/processes/realtime.js', import.meta.url).href;
/** The policies of sched(7). */
const [OTHER, FIFO, RR, BATCH] = [0, 1, 2, 3];
/** Even without a guard, no program of these tests keeps a processor for longer. */
const CPU_SECONDS = 5;

/** The arguments of prlimit that run code behind a prefix. */
function command(code: string, prefix: readonly string[]): string[] {
  const source = `
    import { spawnSync } from 'node:child_process';
    import { once } from 'node:events';
    import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
    import { getPriority, setPriority } from 'node:os';
    import { setTimeout as delay } from 'node:timers/promises';
    import { Worker } from 'node:worker_threads';
    import { takeRealtime } from ${JSON.stringify(realtime)};
    const policyIn = (stat) => Number(stat.split(') ')[1].split(' ')[38]);
    const policy = (id = process.pid) => policyIn(readFileSync('/proc/self/task/' + id + '/stat', 'latin1'));
    const others = () => readdirSync('/proc/self/task').filter((id) => id != process.pid).map((id) => policy(id));
    const promoted = async () => { while (policy() !== ${RR}) await delay(10); };
    const cpu = () => { const { user, system } = process.cpuUsage(); return (user + system) / 1000; };
    const print = (...values) => console.log(JSON.stringify(values));
    ${code}`;
  return [
    `--cpu=${CPU_SECONDS}`,
    '--rtprio=0',
    ...prefix,
    process.execPath,
    '--input-type=module',
    '-e',
    source,
  ];
}

function run(code: string, ...prefix: string[]): unknown[] {
  const output = execFileSync('prlimit', command(code, prefix), { encoding: 'utf8', timeout: 25_000 });
  return JSON.parse(output) as unknown[];
}

describeWith(
  [root, ...['prlimit', 'setpriv', 'taskset', 'chrt'].map((name) => program(name))],
  'SCHED_RR',
  () => {
    it('is for the main thread, and not for older threads, newer ones or child processes', () => {
      const code = `setPriority(0); takeRealtime(); await promoted();
      const worker = new Worker('setInterval(() => {}, 1000)', { eval: true, execArgv: [] });
      await once(worker, 'online');
      await promoted();
      const child = policyIn(spawnSync('cat', ['/proc/self/stat'], { encoding: 'latin1' }).stdout);
      print(others().filter((one) => one !== ${OTHER}), child);
      await worker.terminate();`;
      assert.deepEqual(run(code), [[FIFO], OTHER], 'only the guard is real-time too');
    }).timeout(30_000);

    it('ends in an endless loop, which keeps its nice value, and returns when the thread is idle', () => {
      const code = `setPriority(-10); takeRealtime();
      const spent = [];
      for (let i = 0; i < 2; i++) {
        await promoted();
        const before = cpu();
        while (policy() === ${RR});
        spent.push(cpu() - before);
      }
      print(getPriority(), Math.max(...spent));`;
      const [nice, spent] = run(code);
      assert.equal(nice, -10);
      assert((spent as number) < 1000, `${spent} ms of CPU time`);
    }).timeout(30_000);

    it('does not return while the thread is busy', () => {
      // A thread that gets little of a busy machine may be promoted, but is soon demoted again.
      const code = `setPriority(-20); takeRealtime(); await promoted();
      while (policy() === ${RR});
      const samples = [];
      for (const end = cpu() + 800; cpu() < end; ) samples.push(policy());
      print(samples.filter((one) => one === ${RR}).length / samples.length);`;
      const [share] = run(code);
      assert((share as number) < 0.6, `real-time in ${share} of the samples`);
    }).timeout(30_000);

    it('lasts at 40 % of the time if that goes into idle visits of the token, but not in an endless loop', () => {
      const code = `setPriority(-20);
      const idle = {};
      takeRealtime(idle); await promoted();
      const work = async (visits) => {
        for (const end = performance.now() + 2; performance.now() < end; );
        idle.count[0] += visits;
        await delay(3);
      };
      let realtime = 0;
      for (let i = 0; i < 200; i++) {
        await work(20);
        if (policy() === ${RR}) realtime++;
      }
      await promoted();
      while (policy() === ${RR}) idle.count[0] += 1000;
      await promoted();
      while (policy() === ${RR}) await work(0);
      print(realtime);`;
      const [realtime] = run(code);
      assert((realtime as number) > 100, `real-time in ${realtime} of 200 samples`);
    }).timeout(30_000);

    it('ends for processes that saturate a processor together, though each uses less than a third', async () => {
      const processor = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]!;
      const code = `setPriority(0); print('started');
      await once(process.stdin, 'data');
      takeRealtime(); await promoted();
      while (policy() === ${RR}) {
        for (const end = cpu() + 2; cpu() < end; );
        await delay(6);
      }
      process.exit(0);`;
      const children = Array.from({ length: 7 }, () =>
        spawn('prlimit', command(code, ['taskset', '-c', processor]), { stdio: ['pipe', 'pipe', 'inherit'] }),
      );
      const exits = children.map((child) => once(child, 'exit'));
      try {
        await Promise.all(children.map((child) => once(child.stdout, 'data')));
        for (const child of children) child.stdin.write('go');
        assert.deepEqual(await Promise.race(exits), [0, null]);
      } finally {
        for (const child of children) child.kill('SIGKILL');
        await Promise.all(exits);
      }
    }).timeout(60_000);

    it('is refused without the capability, and leaves no guard', () => {
      const code = `try { takeRealtime(); } catch (error) { print(error.message, policy(), [...new Set(others())]); }`;
      const prefix = ['nice', '-n', '-40', 'setpriv', '--bounding-set', '-sys_nice'];
      assert.deepEqual(run(code, ...prefix), ['SCHED_RR is refused with EPERM', OTHER, [OTHER]]);
    }).timeout(30_000);

    it('is not for a process that was started with a lower priority or another policy', () => {
      const code = 'takeRealtime(); print(policy(), [...new Set(others())]);';
      assert.deepEqual(run(`setPriority(5); ${code}`), [OTHER, [OTHER]]);
      assert.deepEqual(run(`setPriority(0); ${code}`, 'chrt', '--batch', '0'), [BATCH, [BATCH]]);
    }).timeout(30_000);
  },
);

describeWith([root, program('prlimit'), program('unshare')], 'SCHED_RR on a busy host', function () {
  this.timeout(30_000);

  /** Runs code in a process that handles packets. It has its own /proc/loadavg, so the real load does not matter. */
  function runBusy(code: string): unknown[] {
    const folder = temporaryFolder('coterie-realtime-');
    const mount = ': >"$0" && mount --bind "$0" /proc/loadavg && exec "$@"';
    const prelude = `setPriority(-20);
      const runnable = (count) => writeFileSync('/proc/loadavg', '0.00 0.00 0.00 ' + count + '/99999 1');
      runnable(9999);
      const ring = {};
      takeRealtime(ring);
      const turn = async (busy, idle) => {
        for (const end = performance.now() + busy; performance.now() < end; ) ring.count[1]++;
        if (idle > 0) await delay(idle);
      };
      const shares = async (turns, busy, idle, ...ids) => {
        const counts = ids.map(() => 0);
        for (let i = 0; i < turns; i++) {
          await turn(busy, idle);
          ids.forEach((id, at) => (counts[at] += Number(policy(id) === ${RR})));
        }
        return counts.map((count) => count / turns);
      };
      while (others().includes(${OTHER})) await turn(1, 5);`;
    try {
      return run(prelude + code, 'unshare', '--mount', 'sh', '-c', mount, `${folder}/loadavg`);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  it('is for all threads but not for child processes, until the host is idle again', () => {
    const code = `
      const child = policyIn(spawnSync('cat', ['/proc/self/stat'], { encoding: 'latin1' }).stdout);
      runnable(1);
      while (others().includes(${RR})) await turn(2, 2);
      await promoted();
      print(child, others().filter((one) => one !== ${OTHER}));`;
    assert.deepEqual(runBusy(code), [OTHER, [FIFO]]);
  });

  it('lasts through a burst of 150 ms', () => {
    assert.deepEqual(runBusy('print(...(await shares(150, 1, 0, process.pid)));'), [1]);
  });

  it('is limited under saturation, and returns without a backoff once the thread gets less than its share', () => {
    const code = `while (policy() === ${RR}) await turn(1, 0);
      let realtime = 0;
      const start = performance.now();
      while (performance.now() < start + 1000) realtime += (await shares(1, 1, 0, process.pid))[0];
      const share = realtime / (performance.now() - start);
      await delay(150);
      print(share, policy());`;
    const [share, policy] = runBusy(code) as [number, number];
    assert(share < 1 / 3, `real-time for ${share} of the time`);
    assert.equal(policy, RR);
  });

  it('ends for all threads in an endless loop', () => {
    const code = `const before = cpu();
      while (policy() === ${RR});
      print(cpu() - before, others().filter((one) => one !== ${OTHER}));`;
    const [spent, realtime] = runBusy(code) as [number, number[]];
    assert(spent < 500, `${spent} ms of CPU time`);
    assert.deepEqual(realtime, [FIFO]);
  });

  it('ends for another thread that loops, and lasts for the main thread', () => {
    const code = `
      const source = "require('worker_threads').parentPort.postMessage(require('fs').readlinkSync('/proc/thread-self')); for (;;);";
      const worker = new Worker(source, { eval: true, execArgv: [] });
      const id = (await once(worker, 'message'))[0].split('/').at(-1);
      print(...(await shares(150, 0.1, 5, process.pid, id)));
      await worker.terminate();`;
    const [main, looping] = runBusy(code) as [number, number];
    assert.equal(main, 1);
    assert(looping < 0.3, `real-time in ${looping} of the samples`);
  });
});
