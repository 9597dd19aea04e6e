import { runScript, type Script, type Step } from '@coterie/testkit';

/** An idle ring of five nodes over knet, which leaves the faults four seconds to act. */
function script(...steps: readonly Step[]): Script {
  return {
    cluster: { nodes: 5, transport: 'knet' },
    token: 1000,
    forgetful: false,
    latency: 0.2,
    talk: { seed: 1, every: 100, chance: 0, size: 50, share: 1 },
    ring: true,
    steps: [...steps, { at: steps.at(-1)!.at + 4000, fault: { kind: 'nothing' } }],
  };
}

const scripts = {
  mute: script({ at: 2000, fault: { kind: 'mute', node: 2 } }),
  earlyGather: script(
    { at: 1000, fault: { kind: 'leave', node: 5 } },
    { at: 2000, fault: { kind: 'partition', groups: [[1], [2, 3, 4, 5]] } },
    { at: 2000, fault: { kind: 'start', node: 5 } },
  ),
};

export type ScriptName = keyof typeof scripts;

/** Runs a schedule in which a node is cut off, and returns the properties that did not hold. */
export default async function cutOff(name: ScriptName): Promise<string[]> {
  const { violations } = await runScript(scripts[name]);
  return [...new Set(violations.map(({ property }) => property))];
}
