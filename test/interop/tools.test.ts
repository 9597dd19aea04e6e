import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root, untilNone } from '@coterie/test-support';
import { comparable, known, SameTools } from '@coterie/test-support/cluster/same-tools';
import { following, runBeside, Twins } from '@coterie/test-support/cluster/twins';

const PATIENCE = 20_000;
/** A value that no counter of an idle daemon reaches within a second. */
const SOME = 20;
const tools = ['corosync-cfgtool', 'corosync-cmapctl', 'corosync-cpgtool', 'corosync-quorumtool'];
const needs = [root, ...['corosync', 'gcc', 'ip', 'nsenter', 'setpriv', 'stdbuf', ...tools].map(program)];

/** Sorts the rows, because the tools list the processes of a group in the order in which they joined. */
const inOrder = (text: string): string => text.split('\n').sort().join('\n');

describeWith(needs, 'tools of corosync on clusters of corosync and of coteried', function () {
  this.timeout(120_000);
  let twins: Twins;

  before(async () => {
    twins = await Twins.start();
  });

  after(() => twins.dispose());

  const same: SameTools['same'] = (...args) => new SameTools(twins).same(...args);
  const shows: SameTools['shows'] = (...args) => new SameTools(twins).shows(...args);

  /** Waits until the changes of a tool have reached all nodes, with a later message. */
  const delivered = () => twins.each((cluster) => cluster.exchange(300, 1));

  const allSame = (tool: string, options: readonly string[], see?: (text: string) => string): void => {
    for (const option of options) {
      const command = option === '' ? tool : `${tool} ${option}`;
      it(command, () => shows(command, { see: see ?? ((text) => text) }));
    }
  };

  describe('corosync-cpgtool', () => {
    allSame('corosync-cpgtool', ['', '-n', '-e', '-e -n', '-d ;', '-d ; -n', '-h', '-x'], inOrder);

    it('shows the processes of all nodes', async () => {
      const text = await shows('corosync-cpgtool', { see: inOrder, code: 0 });
      for (const id of [1, 2, 3]) assert.match(text, new RegExp(`P${id}\\s+${id} \\(10\\.98\\.0\\.${id}\\)`));
    });
  });

  describe('corosync-quorumtool', () => {
    const showing = ['', '-s', '-l', '-s -a', '-l -a', '-s -p', '-l -p', '-s -H', '-l -H', '-s -i', '-l -i'];
    const orders = ['-l -o a', '-l -o n', '-l -o i', '-l -o x', '-s -o i'];
    allSame('corosync-quorumtool', [...showing, ...orders, '-f', '-V', '-h', '-x', '-n 2']);

    it('changes votes and expected votes', async () => {
      for (const options of ['-v 2', '-v 3 -n 3', '-v 1 -n 99', '-v x', '-e 7', '-e 2', '-e 0', '-e x']) {
        await same(`corosync-quorumtool ${options}`);
        await delivered();
        await shows('corosync-quorumtool -s');
      }
      assert.match(await shows('corosync-quorumtool -s', { node: 3 }), /^Total votes: +6$/m);
      for (const options of ['-e 6', '-v 1', '-e 5', '-v 1 -n 3', '-e 3']) {
        await same(`corosync-quorumtool ${options}`, { code: 0 });
        await delivered();
      }
      assert.match(await shows('corosync-quorumtool -s'), /^Quorum: +2 +$/m);
    });

    it('monitors', async () => {
      const screens = await twins.each(async (cluster) => {
        const monitor = following(cluster, 1, ['stdbuf', '-oL', 'corosync-quorumtool', '-m']);
        try {
          // An empty line ends the tool.
          await untilNone(
            () => (/^ +3 +1 .*\n\n/m.test(monitor.text) ? undefined : monitor.text),
            'the list of nodes',
            PATIENCE,
          );
        } finally {
          await monitor.end();
        }
        return comparable(cluster, monitor.text);
      });
      assert.equal(screens[1], screens[0]);
    });
  });

  describe('corosync-cfgtool', () => {
    const showing = [
      '',
      '-s',
      '-s -b',
      '-n',
      '-b',
      '-s -i 0',
      '-s -i 1',
      '-s -i 10.98.0.1',
      '-n -i 10.98.0.2',
    ];
    const others = ['-a 1', '-a 3', '-a 9', '-a 0', '-a x', '-L', '-h', '-x', '-i', '-k 99', '-k x', '-k 0'];
    allSame('corosync-cfgtool', [...showing, ...others]);
  });

  describe('corosync-cmapctl', () => {
    allSame(
      'corosync-cmapctl',
      ['', '-b', '-m stats', '-m icmap', '-m foo', '-m stats stats.srp', '-m stats -b'],
      known,
    );
    const set = (type: string, value: string) => [
      `-s t.${type} ${type} ${value}`,
      `-g t.${type}`,
      `-b -g t.${type}`,
    ];
    const values = [
      ...[...set('i8', '-5'), ...set('u8', '200'), ...set('i16', '-300'), ...set('u16', '65535')],
      ...[...set('i32', '-70000'), ...set('u32', '4294967295'), ...set('i64', '-9223372036854775808')],
      ...[...set('u64', '18446744073709551615'), ...set('flt', '1.5'), ...set('dbl', '2.25')],
      ...[...set('str', 'hallo'), ...set('bin', '/etc/passwd'), ...set('bin', '-')],
    ];
    const refused = [
      '-s t.u8 u8 300',
      '-s t.i8 i8 x',
      '-s t.x foo 1',
      '-s x str y',
      '-s a$b.c str y',
      '-s t.bin bin /none',
    ];
    const reading = ['t.', '-b t.', 'totem', '-g totem.version', '-g a', '-g foo.bar', '-q -g totem.version'];
    const more = ['-q -g foo.bar', '-g totem.version nodelist.node.0.nodeid', '-g', '-s t.a', '-h', '-x'];
    const deleting = ['-d t.str', '-d t.str', '-d t.i8 t.u8', '-d', '-D t.', '-D t.', 't.'];
    const readOnly = ['-s totem.cluster_name str x', '-d totem.version', '-d runtime.members.1.ip'];
    const nodes = ['-s nodelist.node.0.nodeid u32 9', '-d nodelist.node.0.nodeid'];
    const timing = ['-s totem.token u32 2000', '-g runtime.config.totem.token', '-s totem.token u32 1000'];
    const statistics = [
      '-m stats -g stats.foo',
      '-m stats -s stats.foo u32 3',
      '-m stats -d stats.pg.msg_reserved',
    ];
    const clearing = ['-C knet', '-C ipc', '-C totem', '-C schedmiss', '-C all', '-C foo', '-C'];
    it('reads, writes and deletes', async () => {
      for (const option of [...values, ...refused, ...reading, ...more, ...deleting, ...readOnly, ...nodes])
        await same(`corosync-cmapctl ${option}`, { input: 'from stdin\n' });
      for (const option of [...timing, ...statistics, ...clearing]) await same(`corosync-cmapctl ${option}`);
      assert.match(await same('corosync-cmapctl -g runtime.config.totem.token'), /= 1000$/m);
    });

    for (const [option, key] of [
      ['-C totem', 'stats.srp.orf_token_rx'],
      ['-C ipc', 'stats.ipcs.global.closed'],
      ['-C all', 'stats.srp.orf_token_rx'],
      ['-C all', 'stats.ipcs.global.closed'],
    ]) {
      it(`${option} begins ${key} anew`, async () => {
        await twins.each(async (cluster) => {
          const run = (...args: string[]) =>
            runBeside(cluster, 1, ['corosync-cmapctl', '-m', 'stats', ...args]);
          const count = async () => Number((await run('-g', key!)).stdout.split(' = ')[1]);
          await untilNone(
            async () => {
              const now = await count();
              return now >= SOME ? undefined : `${now}`;
            },
            `${key} to count`,
            PATIENCE,
          );
          assert.equal((await run(...option!.split(' '))).code, 0);
          await untilNone(
            async () => {
              const now = await count();
              return now < SOME ? undefined : `${now}`;
            },
            `${key} to begin anew`,
            PATIENCE,
          );
        });
      });
    }

    it('loads a file', async () => {
      const input =
        't.a u32 5\nt.b str two words\nt.c.x u8 1\nt.c.y u8 2\n^t.a\n^^t.c.\nt.d foo 1\nt.e\n# a remark\n';
      const file = join(twins.coteried.folder, 'keys');
      writeFileSync(file, input);
      await same(`corosync-cmapctl -p ${file}`);
      assert.match(await same('corosync-cmapctl t.'), /t\.b \(str\) = two$/m);
      for (const option of ['-p /none', '-p']) await same(`corosync-cmapctl ${option}`);
      await same('corosync-cmapctl -D t.', { code: 0 });
    });

    for (const option of ['-t t.key', '-T t.', '-b -T t.']) {
      it(`${option} follows changes`, async () => {
        const changes = await twins.each(async (cluster) => {
          const map = (text: string) => runBeside(cluster, 1, ['corosync-cmapctl', ...text.split(' ')]);
          const tracker = following(cluster, 1, ['stdbuf', '-oL', 'corosync-cmapctl', ...option.split(' ')]);
          try {
            // The tool does not say when it begins to track, so the test changes a key until the tool shows it.
            let ticks = 0;
            await untilNone(
              async () => {
                await map(`-s t.key u64 ${++ticks}`);
                return tracker.text.includes('t.key') ? undefined : tracker.text;
              },
              'a change',
              PATIENCE,
            );
            for (const change of [
              '-s t.key str a',
              '-s t.key str a',
              '-s t.key str b',
              '-s t.key2 u8 1',
              '-d t.key2',
            ])
              await map(change);
            await map('-d t.key');
            await untilNone(
              () => (/delete> t\.key /.test(tracker.text) ? undefined : tracker.text),
              'the last change',
              PATIENCE,
            );
          } finally {
            await tracker.end('q\n');
          }
          // The number of changes of the first key varies.
          return tracker.text.slice(tracker.text.search(/^.*t\.key \(str\)/m));
        });
        assert.equal(changes[1], changes[0]);
        assert.match(changes[0], /delete> t\.key /);
      });
    }
  });

  describe('corosync-cfgtool, which ends daemons', () => {
    const comeBack = async (id: number): Promise<void> => {
      await twins.each(async (cluster) => {
        await untilNone(
          () => (cluster.node(id).running ? 'it runs' : undefined),
          `the end of node ${id}`,
          PATIENCE,
        );
        cluster.node(id).crash = undefined;
        await cluster.start(id);
      });
      await twins.agree();
    };

    it('makes all nodes read their configuration again: -R', () => same('corosync-cfgtool -R', { code: 0 }));

    for (const [options, node] of [
      ['-k 3', 1],
      ['-H', 3],
      ['-H --force', 2],
    ] as const) {
      it(options, async () => {
        await same(`corosync-cfgtool ${options}`, { node, code: 0 });
        await comeBack(options === '-k 3' ? 3 : node);
      });
    }

    it('and all tools without a daemon', async () => {
      await twins.each((cluster) => cluster.node(3).stop());
      await twins.agree(1, 2);
      await shows('corosync-quorumtool -s');
      await shows('corosync-quorumtool -l');
      await shows('corosync-cfgtool -s');
      await shows('corosync-cfgtool -n');
      await shows('corosync-cpgtool', { see: inOrder });
      await shows('corosync-cmapctl runtime.members');
    });
  });
});
