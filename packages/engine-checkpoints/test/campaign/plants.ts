import type { CheckpointsEngine } from '@coterie/engine-checkpoints';
import { clusterOf } from './lineage.js';

/** The SDK's `EpochTracker` of the engine, which bugs in the rules of epochs change. */
export function custodianOf(engine: CheckpointsEngine): object {
  return (Reflect.get(clusterOf(engine), 'participation') as { custodian: object }).custodian;
}

/** Bugs that the schedules have to find. Each changes a port of the engine, or the engine, on every node. */
export const plants = {
  'an answer before all members have the change': (engine) => {
    Reflect.set(Reflect.get(engine, 'answers') as object, 'stability', {
      reached: (tell: (stable: boolean) => void) => tell(true),
    });
  },
  'a merge that does not ask who was quorate last': (engine) => {
    Object.defineProperties(custodianOf(engine), {
      quorateIn: { value: 0 },
      unanimous: { value: false },
      matchesLogs: { value: false },
    });
  },
  'messages that do not wait for the state of their node': (engine) => {
    const agreement = clusterOf(engine).agreement!;
    const postpone = agreement.postpone.bind(agreement);
    const { participation } = Reflect.get(agreement, 'instance') as {
      participation: { backlog: { keep: () => boolean } };
    };
    agreement.postpone = () => {
      postpone();
      participation.backlog.keep = () => true;
    };
  },
  'entries that change while they are sent': ({ tables }) => {
    const get = tables.get.bind(tables);
    tables.get = (id) => {
      const table = get(id);
      if (table === undefined || Object.hasOwn(table, 'set')) return table;
      const set = table.set.bind(table);
      return Object.assign(table, {
        set: (section: Parameters<typeof set>[0]) => {
          const old = table.sections.get(section.key);
          set(section);
          if (old !== undefined) Object.assign(old, section);
        },
      });
    };
  },
} satisfies Record<string, (engine: CheckpointsEngine) => void>;

export type Plant = keyof typeof plants;
