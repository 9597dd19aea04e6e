import { once } from 'node:events';
import { DaemonCommand, interruption, unlessHung } from '@coterie/cli-kit';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { Flags } from '@oclif/core';
import { Access } from '../dashboard/access.js';
import { DatabaseReader, masked } from '../dashboard/database.js';
import { readEngineData } from '../dashboard/engine-data.js';
import { followRunDir } from '../dashboard/run-folder.js';
import { DashboardServer } from '../dashboard/server.js';
import { tellsOwners } from '../dashboard/socket-owner.js';
import { Watcher } from '../dashboard/watcher.js';

const LOOPBACK = '127.0.0.1';

export default class Dashboard extends DaemonCommand {
  static override summary = 'Show the cluster in a web browser, until Ctrl-C';
  static override description =
    'The page shows the ring and its links, membership changes, traffic charts, the engines with their data and jobs, the supervised programs, and the database. The dashboard is read-only. It refuses any local user whom the daemon would refuse. To view it from another machine, open an SSH tunnel from that machine: ssh -L 8405:127.0.0.1:8405 NODE';
  static override flags = {
    port: Flags.integer({
      summary: 'TCP port to listen on; 0 selects any free port',
      default: 8405,
      min: 0,
      max: 65_535,
    }),
    host: Flags.string({
      summary: 'Address to listen on. Anyone who can reach it from another machine can read the database',
      default: LOOPBACK,
      helpValue: 'ADDRESS',
    }),
  };
  protected override readOnly = true;

  async run(): Promise<void> {
    const { flags } = await this.parse(Dashboard);
    const runDir = followRunDir(this.runDir(flags), process.cwd());
    // Later the page waits for the daemon, but at first a wrong folder is more likely.
    await unlessHung(runDir(), async (signal) =>
      (await QuorumClient.connect({ runDir: runDir(), signal })).close(),
    );
    const ended = once(interruption(), 'abort');
    let fail: (error: unknown) => void = () => undefined;
    const failed = new Promise<never>((_, reject) => (fail = reject));
    const watcher = new Watcher(runDir, fail);
    const database = new DatabaseReader(runDir);
    const access = tellsOwners() ? new Access(runDir) : undefined;
    if (access === undefined)
      this.warn('Without /proc/net/tcp, every user of this machine can read the page.');
    await using server = await DashboardServer.listen(
      {
        since: (time) => watcher.since(time),
        database: async (socket) =>
          (await access?.isOwn(socket)) ? database.read() : masked(await database.read()),
        async engineData(query, socket) {
          if (!(await access?.isOwn(socket)))
            throw new Error('Only root and the user who has started the dashboard may see it.');
          return unlessHung(runDir(), () => readEngineData(runDir(), query, () => !socket.destroyed));
        },
      },
      { host: flags.host, port: flags.port, refusal: access && ((socket) => access.refusal(socket)) },
    );
    this.log(`The dashboard is at ${server.url} until Ctrl-C.`);
    try {
      await Promise.race([ended, failed]);
    } finally {
      watcher.end();
    }
  }
}
