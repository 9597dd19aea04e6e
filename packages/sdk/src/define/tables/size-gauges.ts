import type { Timer } from '../../ports/runtime.js';
import type { Ports } from '../ports.js';
import { Prefix } from '../storage/keyspace.js';
import type { TableMachine } from './machine.js';

const REFRESH_MS = 500;

/** Shows the sizes of an engine's data among its counters. */
export class SizeGauges {
  private readonly timer: Timer;

  constructor(ports: Ports, machine: () => TableMachine) {
    this.timer = ports.Timers.timer(() => {
      const { store, catalog } = machine();
      const show = (name: string, key: string): void => {
        ports.Counters.counter(name).value = Math.max(0, Number(store.get(key) ?? 0));
      };
      for (const { name } of catalog.tables) show(`table.${name}.rows`, Prefix.rowCount + name);
      show('data.bytes', Prefix.usedBytes);
      show('data.failing_actions', Prefix.failureCount);
    });
  }

  changed(): void {
    if (!this.timer.running) this.timer.start(REFRESH_MS);
  }
}
