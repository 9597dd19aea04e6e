import assert from 'node:assert/strict';
import { isAlive, until } from '@coterie/test-support';
import { Coterie } from '../coterie.js';
import { Project } from '../project.js';

describe('A development cluster whose first node does not run', function () {
  this.timeout(120_000);
  let project: Project;
  let dev: Coterie;

  before(async () => {
    project = new Project();
    dev = new Coterie(['dev', '--nodes', '2', '--no-demo'], project.folder);
    await dev.says(/stays up/);
    const [first = 0] = project.daemons();
    process.kill(first, 'SIGKILL');
    await until(() => !isAlive(first), 'the end of node 1');
    // The stopped command cannot start the node again.
    dev.child.kill('SIGSTOP');
  });

  after(async () => {
    dev.child.kill('SIGTERM');
    dev.child.kill('SIGCONT');
    await dev.code();
    project.remove();
  });

  async function coterie(...args: string[]): Promise<Coterie & { exit: number | null }> {
    const run = new Coterie(args, project.folder);
    return Object.assign(run, { exit: await run.code() });
  }

  it('answers through its next node, and the command says so', async () => {
    const { out, err, exit } = await coterie('db', 'get', 'runtime.votequorum.this_node_id');
    assert.deepEqual([out, exit], ['2\n', 0], err);
    assert.equal(err, 'node 1 is not running: using node 2 instead\n');
  });

  it('reports that a node does not run if the user names it', async () => {
    const named = await coterie('quorum', 'status', '--node', '1');
    assert.equal(named.exit, 1);
    assert.match(named.err, /^COTERIE_E_CLIENT_ABSENT: .*\nA development cluster is running for this folder/);
  });

  it('does not shut down another node instead', async () => {
    const refused = await coterie('shutdown');
    assert.equal(refused.exit, 1);
    assert.match(refused.err, /^COTERIE_E_CLIENT_ABSENT: node 1 .* --node\n/);
  });
});
