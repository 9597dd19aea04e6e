export const NUMBER = /^[0-9]+$/;
/** Below these, a number such as a node id is the name of an object. */
const NAMED_BY_NUMBERS = /^runtime\.(config|links|members|ring|services|state)(\.|$)/;

/** The name and the parent of the object at a path. */
export function placeOf(path: string): { name: string; parent: string } {
  let end = path.length;
  let dot = path.lastIndexOf('.');
  if (dot >= 0 && NUMBER.test(path.slice(dot + 1)) && !NAMED_BY_NUMBERS.test(path)) {
    end = dot;
    dot = path.slice(0, end).lastIndexOf('.');
  }
  return { name: path.slice(dot + 1, end), parent: path.slice(0, Math.max(0, dot)) };
}

/** The path of the object that has this key. */
export function ownerOf(key: string): string {
  return key.slice(0, Math.max(0, key.lastIndexOf('.')));
}

/** The paths of the objects above a key without the root, the nearest first. */
export function* objectsAbove(key: string): Iterable<string> {
  for (let path = ownerOf(key); path !== ''; path = placeOf(path).parent) {
    yield path;
  }
}

/**
 * Whether `other` is the path itself or below it. `node.0` is not below `node`, because it is another object of that
 * name.
 */
export function isBelow(path: string, other: string): boolean {
  return path === '' ? other !== '' : other.startsWith(`${path}.`) && !isNumbered(path, `${other}.`);
}

/** Whether `key` belongs to an object that has the name of the one at `path`, and a number. */
export function isNumbered(path: string, key: string): boolean {
  if (NAMED_BY_NUMBERS.test(path)) return false;
  return /^[0-9]+\./.test(key.slice(path.length + 1)) && !NUMBER.test(path.slice(path.lastIndexOf('.') + 1));
}

/**
 * Adds the path of a child, whose name begins at `from`. Below `a`, the path `a.b.c` gives `a.b`, and `a.b.0.c` gives
 * `a.b.0`.
 */
export function addChild(paths: Set<string>, from: number, path: string): void {
  const [name, number] = path.slice(from).split('.', 2);
  if (name === undefined || name === '') return;
  const end = from + name.length;
  const hasNumber = number !== undefined && NUMBER.test(number) && !NAMED_BY_NUMBERS.test(path);
  paths.add(path.slice(0, hasNumber ? end + 1 + number.length : end));
}

/** Sorts `node.10` after `node.9`. */
export function sortByNumber(paths: Iterable<string>): string[] {
  return Array.from(paths, (path) => {
    const number = /\.([0-9]+)$/.exec(path);
    return { path, name: path.slice(0, number?.index), number: Number(number?.[1] ?? -1) };
  })
    .sort((a, b) => (a.name === b.name ? a.number - b.number : a.name < b.name ? -1 : 1))
    .map(({ path }) => path);
}
