import { type ConfSection, parseConf } from '@coterie/sdk/host';
import { structuredPatch } from 'diff';

const HIDDEN = '(hidden)';
/** The beginning of a line that assigns an environment variable, whose value may be a password. */
const ASSIGNMENT = /^(\W*environment\b[^=]*|.*?\b[A-Z][A-Z\d_]*)=/;

/**
 * The lines of a unified diff of two configuration files. In a section that may have secrets it shows only names: a
 * secret may also stand under a misspelt name, in a comment, or in a line that the parser rejects.
 */
export function configDiff(before: string, after: string, secretSections: readonly string[]): string[] {
  const [old, next] = [before, after].map((text) => maskedLines(text, secretSections));
  const { hunks = [] } = structuredPatch('', '', before, after, '', '', { timeout: 2000 }) ?? {};
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => {
    let [oldLine, newLine] = [oldStart, newStart];
    const shown = lines.map((line) => {
      const sign = line[0]!;
      const inOld = ' -'.includes(sign) ? old!.get(oldLine++) : undefined;
      const inNext = ' +'.includes(sign) ? next!.get(newLine++) : undefined;
      return sign + (inOld ?? inNext ?? line.slice(1));
    });
    return [`@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`, ...shown];
  });
}

/** What to show in place of a line, by its number. */
function maskedLines(text: string, secretSections: readonly string[]): Map<number, string> {
  const lines = text.split('\n');
  const { root, problems } = parseConf({ text });
  const ends = new Map<number, number | undefined>();
  const sections: ConfSection[] = [root];
  for (const { items, line, endLine } of sections) {
    ends.set(line, endLine);
    for (const item of items) if (item.kind === 'section') sections.push(item);
  }
  const masked = new Map<number, string>();
  let end = 0;
  for (const [index, line] of lines.entries()) {
    const number = index + 1;
    const first = /^[\s#]*([\w-]*)/.exec(line)![1]!;
    // After a syntax error, nothing tells where a section ends.
    if (secretSections.includes(first))
      end = Math.max(end, problems.length > 0 ? Infinity : (ends.get(number) ?? number));
    // A section that was commented out lasts as long as the comment.
    else if (index > 0 && end === index && [line, lines[index - 1]!].every((each) => /^\s*#/.test(each)))
      end++;
    if (number <= end && !/^([\w-]+ ?\{|\})?$/.test(line.trim()))
      masked.set(number, /^\s*(#|[\w.-]+: )?/.exec(line)![0] + HIDDEN);
    else if (ASSIGNMENT.test(line)) masked.set(number, ASSIGNMENT.exec(line)![0] + HIDDEN);
  }
  return masked;
}
