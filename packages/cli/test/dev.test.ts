import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { claim, projectAt, runningCluster, workFolder, type RunningCluster } from '@coterie/cli-kit/internal';
import { CoterieError } from '@coterie/sdk';
import { describeWith, freeUdpPort, program } from '@coterie/test-support';
import { reservePorts } from '../dist/dev/ports.js';

const ADDRESS = '127.0.0.1';

function hasCode(code: string): (error: unknown) => boolean {
  return (error) => error instanceof CoterieError && error.code === code;
}

describe('The ports of a development cluster', () => {
  let taken: Socket;
  let port: number;

  beforeEach(async () => {
    taken = createSocket('udp4');
    taken.bind(0, ADDRESS);
    await once(taken, 'listening');
    port = taken.address().port;
  });

  afterEach(() => taken.close());

  it('are in a row, and differ from those of a cluster that is starting', async () => {
    const one = await reservePorts(ADDRESS, 3);
    const other = await reservePorts(ADDRESS, 3);
    try {
      const [first = 0] = one.numbers;
      assert.deepEqual(one.numbers, [first, first + 1, first + 2]);
      assert.deepEqual(
        one.numbers.filter((number) => other.numbers.includes(number)),
        [],
      );
    } finally {
      one.release();
      other.release();
    }
  });

  it('are refused if a program uses one of the ports that the user named', async () => {
    await assert.rejects(reservePorts(ADDRESS, 2, port - 1), hasCode('COTERIE_E_DEV_PORTS'));
  });

  it('can be opened by a transport that listens on TCP, and are refused while it does', async () => {
    const { numbers, release } = await reservePorts(ADDRESS, 2);
    const server = createServer().listen(numbers[1], ADDRESS);
    try {
      await once(server, 'listening').finally(release);
      await assert.rejects(reservePorts(ADDRESS, 2, numbers[0]), hasCode('COTERIE_E_DEV_PORTS'));
    } finally {
      server.close();
    }
  });

  it('skip a block in which a program uses a port', async () => {
    const { numbers, release } = await reservePorts(ADDRESS, 2);
    release();
    const blocker = createSocket('udp4');
    blocker.bind(numbers[1], ADDRESS);
    await once(blocker, 'listening');
    try {
      const others = await reservePorts(ADDRESS, 2);
      others.release();
      assert(!others.numbers.includes(numbers[1] ?? 0));
    } finally {
      blocker.close();
    }
  });

  // Unlike Node.js 20, Python binds an abstract name exactly as it is given.
  describeWith([program('python3')], 'beside a cluster on another Node.js', () => {
    const BIND = `import socket, sys
lock = socket.socket(socket.AF_UNIX)
try: lock.bind(('\\0' + sys.argv[1]).ljust(108, '\\0'))
except OSError: sys.exit(print('taken'))
print('bound', flush=True)
sys.stdin.read()`;

    /** Tries to take a port's lock under the name that Node.js 20 binds, and calls `meanwhile` with the result. */
    async function withLock(number: number, meanwhile: (result: string) => unknown): Promise<void> {
      const child = spawn('python3', ['-c', BIND, `coterie-dev/${ADDRESS}/${number}`]);
      const closed = once(child, 'close');
      try {
        await meanwhile(String(await once(child.stdout, 'data')).trim());
      } finally {
        child.stdin.destroy();
        await closed;
      }
    }

    it('are refused while it holds their lock', async () => {
      const free = await freeUdpPort();
      await withLock(free, async (result) => {
        assert.equal(result, 'bound');
        await assert.rejects(reservePorts(ADDRESS, 1, free), hasCode('COTERIE_E_DEV_PORTS'));
      });
      (await reservePorts(ADDRESS, 1, free)).release();
    });

    it('are locked under the padded name', async () => {
      const { numbers, release } = await reservePorts(ADDRESS, 1);
      await withLock(numbers[0]!, (result) => assert.equal(result, 'taken')).finally(release);
    });
  });
});

describe('The file cluster.json of a development cluster', () => {
  let project: string;
  let runs: string;
  let cluster: RunningCluster;

  beforeEach(() => {
    project = mkdtempSync(join(tmpdir(), 'coterie-test-'));
    writeFileSync(join(project, 'package.json'), '{}');
    runs = join(project, 'runs');
    mkdirSync(runs);
    cluster = {
      pid: process.pid,
      runs,
      configuration: join(runs, 'corosync.conf'),
      nodes: [{ nodeId: 1, runDir: join(runs, '1') }],
    };
  });

  afterEach(() => rmSync(project, { recursive: true }));

  it('is found from any folder of the project until the cluster ends', () => {
    const deep = join(project, 'a', 'b');
    mkdirSync(deep, { recursive: true });
    assert.equal(projectAt(deep), project);
    const release = claim(project, cluster);
    assert.deepEqual(runningCluster(deep), cluster);
    release();
    assert.equal(runningCluster(deep), undefined);
  });

  it('refuses a second cluster while the first one runs', () => {
    claim(project, cluster);
    assert.throws(() => claim(project, cluster), hasCode('COTERIE_E_DEV_RUNNING'));
  });

  it('is removed with the run folders after the cluster was killed', async () => {
    const gone = spawn(process.execPath, ['-e', '']);
    await once(gone, 'exit');
    claim(project, { ...cluster, pid: gone.pid ?? 0 });
    assert.equal(runningCluster(project), undefined);
    const next = { ...cluster, runs: mkdtempSync(join(project, 'next-')) };
    claim(project, next);
    assert(!existsSync(runs));
    assert.deepEqual(runningCluster(project), next);
  });

  it('is ignored if it is not JSON', () => {
    mkdirSync(workFolder(project), { recursive: true });
    writeFileSync(join(workFolder(project), 'cluster.json'), '{');
    assert.equal(runningCluster(project), undefined);
    claim(project, cluster);
  });
});

describe('A daemon of a development cluster', () => {
  it('ends when its standard input ends', async () => {
    const module = new URL('../dist/dev/end-with-parent.js', import.meta.url).href;
    const child = spawn(
      process.execPath,
      ['--import', module, '-e', 'setInterval(() => {}, 1000); console.log("up")'],
      {
        stdio: ['pipe', 'pipe', 'inherit'],
      },
    );
    await once(child.stdout, 'data');
    child.stdin.end();
    assert.deepEqual(await once(child, 'exit'), [null, 'SIGTERM']);
  });

  it('can end before its standard input does', async () => {
    const module = new URL('../dist/dev/end-with-parent.js', import.meta.url).href;
    const child = spawn(process.execPath, ['--import', module, '-e', ''], {
      stdio: ['pipe', 'ignore', 'inherit'],
    });
    assert.deepEqual(await once(child, 'exit'), [0, null]);
  });
});
