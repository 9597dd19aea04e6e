import type { PlantedBug } from './bug.js';
import { cutOffBugs } from './bugs/cut-off.js';
import { replicationBugs } from './bugs/replication.js';
import { serviceBugs } from './bugs/service.js';
import { stabilityBugs } from './bugs/stability.js';
import { knetBugs } from './knet/bugs.js';
import { readFound } from './knet/found.js';

type Table = (head: readonly string[], rows: readonly (readonly string[])[]) => string;

/** README.md of this folder; `table` writes one in Markdown. */
export function plantedBugsPage(table: Table): string {
  return `# Planted bugs

Generated from \`test/simulation/planted\`. A planted bug is a change that only a test process sees: it shows that the tests would notice the
bug. Those that corosync had are in [known bugs](../known-bugs/README.md). Below are those of safe delivery, of leases, of replication, of the service layer and of the transport knet, and how to find
changes of single operators that the tests of the protocol miss.

## In safe delivery

With these bugs a node calls a message stable that a member lacks. Random schedules find them.

${table(['Bug', 'What is wrong'], rowsOf(stabilityBugs))}
## In leases

With these bugs a node that is cut off loses quorum too late. Property Q8, which every schedule checks, finds them.

${table(['Bug', 'What is wrong'], rowsOf(cutOffBugs))}
## In replication

Each node's own assertions find these bugs, and suspend the engine.

${table(['Bug', 'What is wrong'], rowsOf(replicationBugs))}
## In the service layer

[The service campaign](../service/README.md) finds these bugs.

${table(['Bug', 'What is wrong'], rowsOf(serviceBugs))}
## In the transport knet

The bugs are in what the transport gets from outside: its sockets, encryption, settings and time. Random schedules over several
links look for them, with \`node test/dist-test/simulation/planted/knet/hunt.js\`. The properties are explained in
\`packages/testkit/src/check/properties.ts\`.

${table(['Bug', 'What is wrong', 'Property that does not hold', 'Seed'], knetRows())}
## Changes of single operators

\`npm run stryker -- --mutate FILE[:FROM-TO]\` changes the operators of a built file of \`packages/totem\` one by one, and runs the
quick tests of the package until one fails (StrykerJS 9.6; later versions need Node.js 22). A change that no test notices either
costs only time, or has no effect outside, or is left to the slower tests, or needs a new test.
`;
}

function rowsOf(bugs: readonly PlantedBug[]): string[][] {
  return bugs.map(({ name, what }) => [`\`${name}\``, what]);
}

function knetRows(): string[][] {
  const found = readFound();
  return knetBugs.map(({ name, what }) => {
    const { property = 'none', seed = '' } = found[name] ?? {};
    return [`\`${name}\``, what, property, `${seed}`].map((cell) => cell.replaceAll('|', '\\|'));
  });
}
