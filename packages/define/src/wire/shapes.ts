/*
 * The lists of field names that this thread has met in JSON, as trees with a node for each name. A frequent list gets a
 * generated constructor, in which V8 can cache the place of each field.
 */

export const MAX_SHAPES = 4096;
/** Generated code is never dropped, so this limit is for the life of the thread. */
export const MAX_CONSTRUCTORS = 256;
export const USES_BEFORE_GENERATING = 64;
/** More different names at one place are probably data, such as ids. */
const MAX_BRANCHES = 16;
const MAX_FIELDS = 100;
export const MAX_WORD_CHARS = 100;

type Constructor = new (values: readonly unknown[], from: number) => object;

/** A text of at least four characters, in the form that is fastest to compare. */
export interface Word {
  readonly length: number;
  /** The UTF-16 of each four characters as one number. The last four may overlap with those before them. */
  readonly quads: readonly number[];
}

export function wordOf(text: string): Word {
  const bytes = Buffer.from(text, 'utf16le');
  const quads: number[] = [];
  for (let at = 0; at < bytes.length; at += 8) quads.push(bytes.readDoubleLE(Math.min(at, bytes.length - 8)));
  return { length: text.length, quads };
}

/** The names with which an object begins. */
export class Shape {
  readonly branches: Shape[] = [];
  /** The shapes that lead to this one, and this one. Set when an object has first ended here. */
  path: readonly Shape[] | undefined = undefined;
  Constructor: Constructor | undefined = undefined;
  uses = 0;

  /**
   * @param label the text of the last name, from the brace or comma before it to the colon
   * @param inner the root of the tree for the objects within that field
   */
  constructor(
    readonly parent: Shape | undefined,
    readonly name: string,
    readonly label: Word,
    readonly inner: Shape | undefined,
  ) {}
}

const NO_LABEL = wordOf('{"":');
const constructors = new Map<string, Constructor>();
/** A tree for each name of a field that contains objects. */
const roots = new Map<string, Shape>();
let shapeCount = 0;
let isForbidden = false;

/** Whether the process runs with `--disallow-code-generation-from-strings`. That is known after the first attempt. */
export function isGenerationForbidden(): boolean {
  return isForbidden;
}

export function shapeCounts(): { shapes: number; constructors: number } {
  return { shapes: shapeCount, constructors: constructors.size };
}

export function rootOf(name: string): Shape {
  let root = roots.get(name);
  if (root === undefined) roots.set(name, (root = new Shape(undefined, '', NO_LABEL, undefined)));
  return root;
}

/** Makes room for other shapes. The constructors stay. */
export function forgetShapes(): void {
  roots.clear();
  shapeCount = 0;
}

/**
 * Returns undefined beyond a limit, for a name with an escape, and for an inherited name such as `__proto__`, for which
 * an assignment might not create a field.
 */
export function addBranch(parent: Shape, name: string, label: string, fields: number): Shape | undefined {
  const isFull = shapeCount >= MAX_SHAPES || parent.branches.length >= MAX_BRANCHES || fields > MAX_FIELDS;
  if (isFull || label.length > MAX_WORD_CHARS || label.includes('\\') || name in Object.prototype)
    return undefined;
  // V8 caches an assignment only for the copy of a name that is in its table of strings.
  const [key] = Object.keys({ [name]: 0 });
  const shape = new Shape(parent, key!, wordOf(label), rootOf(name));
  shapeCount++;
  parent.branches.push(shape);
  return shape;
}

export function pathOf(shape: Shape): readonly Shape[] {
  if (shape.path !== undefined) return shape.path;
  const path: Shape[] = [];
  for (let step = shape; step.parent !== undefined; step = step.parent) path.push(step);
  return (shape.path = path.reverse());
}

/** Builds an object of a shape that has no constructor yet. Its values begin at `from`. */
export function buildSlowly(shape: Shape, values: readonly unknown[], from: number): object {
  const path = pathOf(shape);
  if (++shape.uses === USES_BEFORE_GENERATING)
    shape.Constructor = constructorOf(path.map(({ name }) => name));
  const object: Record<string, unknown> = {};
  for (const { name } of path) object[name] = values[from++];
  return object;
}

function constructorOf(names: readonly string[]): Constructor | undefined {
  const id = JSON.stringify(names);
  if (!constructors.has(id) && constructors.size < MAX_CONSTRUCTORS && !isForbidden)
    try {
      // oxlint-disable-next-line typescript/no-implied-eval -- the source contains no name, but only their number
      const generated = new Function(sourceOf(names.length, constructors.size))(...names) as Constructor;
      generated.prototype = Object.prototype;
      constructors.set(id, generated);
    } catch (error) {
      if (!(error instanceof EvalError)) throw error;
      isForbidden = true;
    }
  return constructors.get(id);
}

/**
 * The names are arguments, so that they never become code.
 * @param serial makes the source unique, because V8 shares the caches of equal sources
 */
function sourceOf(fields: number, serial: number): string {
  const each = (text: (at: number) => string): string =>
    Array.from({ length: fields }, (_, at) => text(at)).join('');
  return `'use strict'; // ${serial}
${each((at) => `const name${at} = arguments[${at}];`)}
return function Object(values, from) { ${each((at) => `this[name${at}] = values[from + ${at}];`)} };`;
}
