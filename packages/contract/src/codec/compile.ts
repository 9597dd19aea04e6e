import { encodeCount, validCount } from './count.js';
import { type Field, Fault, isFault, within } from './field.js';
import { inlineOf, zeros } from './inline.js';
import type { Layout, Placed } from './layout.js';

export type Compiled<T> = Pick<Field<T>, 'encode' | 'read'>;

/** What generated code calls, by the names that it has there. */
const helpers = { Fault, encodeCount, isFault, validCount, within };

/**
 * Generates the functions of one struct. Code for all structs has to look up each field by its name; this has the names
 * in it, and takes a fifth of the time. Returns undefined if the process does not allow generated code.
 */
export function compile<T>(layout: Layout): Compiled<T> | undefined {
  const placed = [...layout.fixed, ...layout.varying];
  const source = `
const { ${Object.keys(helpers).join(', ')} } = helpers;
${placed.map((_, i) => `const field${i} = placed[${i}].field;`).join('\n')}
return {
  encode(value, into, offset) {
    ${encoding(layout)}
  },
  read(from, start, end) {
    ${reading(layout)}
  },
};`;
  try {
    // oxlint-disable-next-line typescript/no-implied-eval -- generating the codec is what this file is for
    return new Function('placed', 'helpers', source)(placed, helpers) as Compiled<T>;
  } catch (error) {
    if (error instanceof EvalError) return undefined;
    throw error;
  }
}

function encoding(layout: Layout): string {
  const { fixed, varying, gaps, start, slack } = layout;
  const lines = gaps.map(([from, to]) => zeros(`offset + ${from}`, to - from));
  fixed.forEach(({ name, field, at, counts }, i) => {
    const place = `offset + ${at}`;
    const inline = inlineOf(field);
    if (counts.length > 0) lines.push(`encodeCount(placed[${i}], value, into, ${place});`);
    else if (inline !== undefined) lines.push(inline.write(place, `value.${name}`));
    else lines.push(`field${i}.encode(value.${name}, into, ${place});`);
  });
  lines.push(`let at = offset + ${start};`);
  varying.forEach(({ name, field }, i) => {
    const padding = layout.aligned(1, field) > 1;
    if (padding && i > 0) lines.push(`while ((at - offset) % ${field.align} !== 0) into.setUint8(at++, 0);`);
    lines.push(`at = field${fixed.length + i}.encode(value.${name}, into, at);`);
  });
  lines.push(zeros('at', slack), `return at + ${slack};`);
  return lines.join('\n    ');
}

function reading(layout: Layout): string {
  const { fixed, varying, start } = layout;
  const count = ({ count: position }: Placed): string => {
    const counting = fixed[position];
    if (counting === undefined) return 'Infinity';
    const place = `start + ${counting.at}`;
    const read = `field${position}.read(from, ${place}, start + ${start}, Infinity)`;
    return `validCount(${inlineOf(counting.field)?.read(place) ?? read})`;
  };
  const lines: string[] = [];
  const call = (placed: Placed, i: number, at: string) => {
    const { name } = placed;
    lines.push(
      `const $${name} = field${i}.read(from, ${at}, end, ${count(placed)});`,
      `if (isFault($${name})) return within($${name}, '${name}');`,
    );
  };
  fixed.forEach((placed, i) => {
    const place = `start + ${placed.at}`;
    const inline = inlineOf(placed.field);
    if (!placed.shown) return;
    if (inline === undefined) call(placed, i, place);
    else lines.push(`const $${placed.name} = ${inline.read(place)};`);
  });
  lines.push(`let at = start + ${start};`);
  varying.forEach((placed, i) => {
    const { name, field } = placed;
    const number = fixed.length + i;
    if (i > 0 && layout.aligned(1, field) > 1)
      lines.push(`at = start + Math.ceil((at - start) / ${field.align}) * ${field.align};`);
    lines.push(
      `if (end - at < ${field.least}) return new Fault(\`\${Math.max(0, end - at)} bytes there\`, '${name}');`,
    );
    call(placed, number, 'at');
    if (i < varying.length - 1) lines.push(`at += field${number}.size($${name});`);
  });
  const shown = [...fixed.filter((placed) => placed.shown), ...varying];
  lines.push(`return { ${shown.map(({ name }) => `${name}: $${name}`).join(', ')} };`);
  return lines.join('\n    ');
}
