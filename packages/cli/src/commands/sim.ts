import { Command, Flags } from '@coterie/cli-kit';
import { seedsOf } from '../sim/seeds.js';
import { testkit } from '../testkit.js';
import { usage } from '../usage.js';

/** The names of the testkit's `socketTransports`. "--help" must work without the testkit. */
const transports = ['udpu', 'knet'] as const;

export default class Sim extends Command {
  static override summary = 'Run fault schedules on a simulated cluster, and look for violations';
  static override description =
    'A schedule describes a cluster and the faults that are injected into it. In a random schedule, a seed determines the cluster and the faults. Select the seeds with --seeds, or with --from and --count. The systematic schedules (--exhaustive) run small scenarios, and inject a fault at each event. The exit code is 1 if a schedule failed or the run was interrupted.';
  static override usage = [
    'sim [--seeds FROM..TO | [--from SEED] [--count N]] [--exhaustive] [--results FILE] [--workers N] [--json]',
    'sim --replay SEED|NAME [--json]',
    'sim --schedule FILE [--json]',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    seeds: Flags.string({
      summary: 'First and last seed',
      helpValue: 'FROM..TO',
      exclusive: ['from', 'count'],
    }),
    from: Flags.integer({ summary: 'First seed; default: a random one', min: 0, helpValue: 'SEED' }),
    count: Flags.integer({
      summary: 'Number of random schedules; default: 1000, or none with --exhaustive',
      min: 1,
      helpValue: 'N',
    }),
    exhaustive: Flags.boolean({ summary: 'Run the systematic schedules' }),
    transport: Flags.option({
      summary:
        'Run the schedules over this transport, with simulated sockets and with faults on individual links',
      options: transports,
    })(),
    workers: Flags.integer({
      summary: 'Number of processes; default: one for each core',
      helpValue: 'N',
      min: 1,
      max: 256,
    }),
    results: Flags.string({
      summary: 'File in which results are saved, so that the same command can resume an interrupted run',
      helpValue: 'FILE',
    }),
    replay: Flags.string({
      summary: 'Run one schedule and print its trace',
      helpValue: 'SEED|NAME',
      exclusive: ['schedule', 'seeds', 'from', 'count', 'exhaustive', 'results', 'workers', 'transport'],
    }),
    schedule: Flags.string({
      summary: 'Run the schedule in this file and print its trace',
      helpValue: 'FILE',
      exclusive: ['replay', 'seeds', 'from', 'count', 'exhaustive', 'results', 'workers', 'transport'],
    }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(Sim);
    await testkit();
    const { Simulations } = await import('../sim/simulations.js');
    const simulations = new Simulations((line) => this.log(line));
    const { replay, replayFile } = await import('../sim/replay.js');
    if (flags.replay !== undefined) return simulations.show(await replay(flags.replay));
    if (flags.schedule !== undefined) return simulations.show(await replayFile(flags.schedule));
    const { seeds, from, count, exhaustive, results } = flags;
    const random = seeds !== undefined || from !== undefined || count !== undefined || !exhaustive;
    if (results !== undefined && random && seeds === undefined && from === undefined)
      throw usage('--results needs --seeds or --from: a campaign with random seeds cannot be resumed');
    return simulations.campaign(random ? seedsOf(seeds, from, count) : undefined, exhaustive, flags);
  }
}
