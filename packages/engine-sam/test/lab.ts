import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { cluster, type Behaviour, type Settings, type SimulatedCluster } from '@coterie/testkit';
import { plugin } from '../dist/index.js';

export const schema = JSON.parse(
  readFileSync(new URL('../config.schema.json', import.meta.url), 'utf8'),
) as Record<string, unknown>;
export const NAME = 'web';

/** Nodes that supervise one program, `serve`, which a test controls. */
export class Lab {
  readonly cluster: SimulatedCluster;
  /** The times of all starts on node 1. */
  readonly starts: number[] = [];

  constructor(settings: Settings, behaviour: Behaviour = () => undefined, nodes = 1) {
    this.cluster = cluster({
      nodes,
      plugins: [{ name: 'sam', plugin, schema }],
      config: { sam: { process: [{ name: NAME, command: 'serve', ...settings }] } },
    });
    for (const id of this.cluster.ids) {
      this.cluster.programs(id).install('serve', (program) => {
        if (id === 1) this.starts.push(this.cluster.now);
        behaviour(program);
      });
    }
    this.cluster.start();
  }

  static async settled(settings: Settings, behaviour?: Behaviour, nodes?: number): Promise<Lab> {
    const lab = new Lab(settings, behaviour, nodes);
    await lab.cluster.settled();
    return lab;
  }

  get running() {
    return this.cluster.programs(1).running;
  }

  key(name: string, program = NAME): unknown {
    return this.cluster.node(1).executive.database.get(`resources.process.${program}.${name}`)?.value;
  }

  async until(condition: () => boolean, limit?: number): Promise<void> {
    assert.ok(await this.cluster.runUntil(condition, limit), `state ${String(this.key('state'))}`);
  }
}

export function lasts(lab: () => Lab, milliseconds: number, code: number): Behaviour {
  return (program) => lab().cluster.schedule.after(milliseconds, () => program.exit(code));
}
