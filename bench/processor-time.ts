import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { attempt } from '@coterie/contract';

const TICK_MS = 10;

/** Returns the CPU time, in milliseconds, that these processes have used in user mode and in the kernel. */
export function processorTime(children: readonly ChildProcess[]): number {
  const ticks = children.flatMap(({ pid }) =>
    readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ').slice(11, 13),
  );
  return ticks.reduce((sum, each) => sum + TICK_MS * Number(each), 0);
}

/** Like {@link processorTime}, for all descendants of this process, whether they still run or have ended. */
export function descendantsTime(): number {
  const processes = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      const fields = attempt(() => readFileSync(`/proc/${pid}/stat`, 'utf8'))?.split(') ');
      return fields === undefined ? [] : { pid: Number(pid), fields: fields.at(-1)!.split(' ').map(Number) };
    });
  const ticksBelow = (pid: number): number => {
    const ended = processes.find((each) => each.pid === pid)!.fields;
    return processes
      .filter(({ fields }) => fields[1] === pid)
      .reduce(
        (sum, { pid: child, fields }) => sum + fields[11]! + fields[12]! + ticksBelow(child),
        ended[13]! + ended[14]!,
      );
  };
  return TICK_MS * ticksBelow(process.pid);
}
