/** Finds functions, methods, fields and constants by name, so that mutation testing can select a part of a file. */
import { parseSync, Visitor } from 'rolldown/utils';

/**
 * @param {string} file its extension decides between JavaScript and TypeScript
 * @param {string} code
 * @param {readonly string[]} names those of private members have no `#`
 * @returns {[first: number, last: number][]} the lines of each declaration that has one of the names, counted from 1
 * @throws {Error} if the file does not declare one of the names
 */
export function linesOfDeclarations(file, code, names) {
  /** @type {{ name: string, start: number, end: number }[]} */
  const found = [];
  const note = ({ id, key, start, end }) => {
    const { name } = id ?? key ?? {};
    if (names.includes(name)) found.push({ name, start, end });
  };
  const kinds = ['FunctionDeclaration', 'MethodDefinition', 'PropertyDefinition', 'VariableDeclarator'];
  new Visitor(Object.fromEntries(kinds.map((kind) => [kind, note]))).visit(parseSync(file, code).program);
  const missing = names.filter((name) => !found.some((each) => each.name === name));
  if (missing.length > 0) throw new Error(`${file} does not declare ${missing.join(', ')}.`);
  const lineAt = (offset) => code.slice(0, offset).split('\n').length;
  return found.map(({ start, end }) => [lineAt(start), lineAt(end)]);
}
