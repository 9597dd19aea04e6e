import { areas } from './areas.js';

type Table = (head: readonly string[], rows: readonly (readonly string[])[]) => string;

/** README.md of this folder; `table` writes one in Markdown. */
export function plantedBugsPage(table: Table): string {
  const sections = Object.values(areas).map(({ title, schedules, bugs }) => {
    const rows = bugs.map(({ name, what, script }) => [`\`${name}\``, what, `\`${script}\``]);
    return `## In ${title}\n\n${table(['Bug', 'What is wrong', `[Script](../../../${schedules})`], rows)}`;
  });
  return `# Planted bugs

Generated from \`test/simulation/planted\`. A planted bug shows that a checker would notice such a bug. It replaces a piece of a built file
while a test process loads it. The bugs that corosync had are in [known bugs](../known-bugs/README.md).

Each bug names a script: a fixed schedule that passes without the bug, and reports a given violation with it. To add a bug, put it into
\`bugs/\`, and its script into the module that \`areas.ts\` names. If the product no longer has the replaced piece, the test calls the bug stale.

\`\`\`sh
npm test -- test/simulation/planted                                  # all scripts, with and without their bugs
node test/dist-test/simulation/planted/rates.js --count 100 locks    # detection rates, of all bugs or of some bugs and areas
\`\`\`

A detection rate counts the random schedules that fail with the bug. No test depends on it: a low rate is a reason to improve the generator.

${sections.join('\n')}
## Changes of single operators

[Mutation testing](../../../docs/internals/verification.md#mutation-testing) makes these changes.
`;
}
