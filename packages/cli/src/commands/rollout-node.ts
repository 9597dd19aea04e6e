import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { Command } from '@coterie/cli-kit';
import type { ThisMachine } from '../rollout/this-machine.js';

export default class RolloutNode extends Command {
  static override summary = 'Serve "coterie rollout" on standard input and output';
  static override hidden = true;

  async run(): Promise<void> {
    await this.parse(RolloutNode);
    // In a generated daemon, a step replaces the folder of these modules, so all are loaded now.
    const { needsRoot, openNode } = await import('../rollout/open-node.js');
    const { serve } = await import('../rollout/serve.js');
    const { Step } = await import('../rollout/step.js');
    if (needsRoot(this.config.root)) {
      const command = [process.execPath, join(this.config.root, 'bin/coterie.js'), 'rollout-node'];
      const { status, error } = spawnSync('sudo', ['-n', '--', ...command], { stdio: 'inherit' });
      if (error !== undefined) process.stderr.write(`cannot run sudo: ${error.message}\n`);
      process.exitCode = status ?? 1;
      return;
    }
    process.on('SIGHUP', () => undefined);
    let machine: ThisMachine | undefined;
    await serve(process.stdin, process.stdout, async (operator) => {
      machine = await openNode(this.config, operator.say);
      return new Step(machine, operator);
    });
    machine?.[Symbol.dispose]();
    // Nobody may read the remaining output, and waiting for that would keep the lock.
    process.exit(0);
  }
}
