import assert from 'node:assert/strict';
import fs from 'node:fs';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { runDirOf } from '../dist/daemon.js';

const [OWN, SYSTEM] = ['/session/coterie', '/run/coterie'];
const [A, B, C] = ['a', 'b', 'c'].map((name) => `${OWN}-members/${name}`) as [string, string, string];

interface Node {
  /** The owner of its socket. */
  readonly uid?: number;
  readonly isKilled?: boolean;
  readonly cluster?: string;
  readonly project?: string;
}

describe('The node that a command of the user 1000 chooses', () => {
  const pretend = pretending();
  const { readFileSync } = fs;
  let said: string;

  /** Pretends that the machine has only these run folders, and runs the choice in /shop. */
  function chosen(nodes: Readonly<Record<string, Node>>, writes = false, variable?: string): string {
    const nodeOf = (path: string): Node | undefined => nodes[path.slice(0, path.lastIndexOf('/'))];
    const missing = (): never => {
      throw systemError('ENOENT');
    };
    said = '';
    pretend(process, { getuid: () => 1000 });
    pretend(process.env, { COTERIE_RUN_DIR: variable, XDG_RUNTIME_DIR: '/session' });
    pretend(process.stderr, { write: (text: string) => (said += text) });
    pretend(fs, {
      existsSync: (path: string) => nodeOf(path) !== undefined,
      statSync: (path: string) => ({ uid: BigInt(nodeOf(path)!.uid ?? 1000), mtimeMs: 0 }),
      readdirSync: () => ['a', 'b', 'c'],
      readlinkSync: missing,
      realpathSync: missing,
      readFileSync(path: string, options: never) {
        if (path.startsWith('/proc/')) return readFileSync(path, options);
        const { isKilled, cluster = 'shop', project = '/other' } = nodeOf(path) ?? missing();
        if (path.endsWith('.pid')) return isKilled ? missing() : `${process.pid}`;
        return JSON.stringify({ cluster, clusterId: cluster, folders: [project] });
      },
    });
    return runDirOf({ writes }, '/shop');
  }

  it("hides the system's daemon only if it runs, and its socket belongs to that user or to root", () => {
    for (const folder of [OWN, A]) {
      const nodes = [{}, { uid: 0 }, { uid: 1001 }, { isKilled: true }];
      const choices = nodes.map((node) => chosen({ [SYSTEM]: {}, [folder]: node }));
      assert.deepEqual(choices, [folder, folder, SYSTEM, SYSTEM]);
    }
  });

  it("may belong to anybody if the system has no daemon, or if the user has named the node's folder", () => {
    assert.equal(chosen({ [A]: { uid: 1001 } }), A);
    assert.equal(chosen({ [SYSTEM]: {}, [OWN]: { uid: 1001 }, [A]: { project: '/shop' } }, true, OWN), OWN);
    assert.equal(chosen({ [SYSTEM]: {}, [A]: {} }, true, OWN), A);
  });

  it("is one of the current project, or else the user's daemon, even one that does not run", () => {
    assert.equal(chosen({ [OWN]: {}, [A]: {}, [B]: { project: '/shop' } }, true), B);
    assert.equal(chosen({ [OWN]: {}, [A]: {} }), OWN);
    assert.equal(chosen({ [OWN]: { isKilled: true }, [A]: {} }, true), A);
    assert.equal(chosen({}), OWN);
  });

  it('is not guessed among several clusters for a command that writes', () => {
    assert.deepEqual([chosen({ [A]: {}, [B]: {} }, true), said], [A, '']);
    const nodes = { [A]: {}, [B]: {}, [C]: { cluster: 'bank' } };
    assert.throws(() => chosen(nodes, true), /changed nothing\. Choose one: \S+ \S+\/a [^,]*, \S+ \S+\/c /);
    assert.equal(chosen(nodes), A);
    assert.match(said, /using "shop".* The others: --run-dir \S+\/c /);
  });
});
