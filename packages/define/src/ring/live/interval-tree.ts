export interface IntervalNode<T> {
  readonly from: string;
  readonly to: string;
  readonly value: T;
  /** Orders nodes with the same `from`. */
  readonly serial: number;
  readonly priority: number;
  /** The highest `to` in this node's subtree. */
  max: string;
  left: IntervalNode<T> | undefined;
  right: IntervalNode<T> | undefined;
}

type Tree<T> = IntervalNode<T> | undefined;

/**
 * Finds the intervals that contain a key, in logarithmic time for each: a treap whose nodes know the end of their
 * subtree.
 */
export class IntervalTree<T> {
  size = 0;
  private root: Tree<T>;
  private serial = 0;

  add(from: string, to: string, value: T): IntervalNode<T> {
    const serial = ++this.serial;
    const node = {
      from,
      to,
      value,
      serial,
      priority: mix(serial),
      max: to,
      left: undefined,
      right: undefined,
    };
    this.root = insert(this.root, node);
    this.size++;
    return node;
  }

  delete(node: IntervalNode<T>): void {
    this.root = remove(this.root!, node);
    this.size--;
  }

  /** Adds the values of the intervals that contain the key to `found`. */
  stab(key: string, found: Set<T>): void {
    stab(this.root, key, found);
  }
}

function stab<T>(tree: Tree<T>, key: string, found: Set<T>): void {
  for (; tree !== undefined && key < tree.max; tree = tree.right) {
    stab(tree.left, key, found);
    if (key < tree.from) return;
    if (key < tree.to) found.add(tree.value);
  }
}

function insert<T>(tree: Tree<T>, node: IntervalNode<T>): IntervalNode<T> {
  if (tree === undefined) return node;
  const [near, far] = precedes(node, tree) ? (['left', 'right'] as const) : (['right', 'left'] as const);
  const child = (tree[near] = insert(tree[near], node));
  if (child.priority <= tree.priority) return updated(tree);
  tree[near] = child[far];
  child[far] = updated(tree);
  return updated(child);
}

function remove<T>(tree: IntervalNode<T>, node: IntervalNode<T>): Tree<T> {
  if (tree === node) return join(tree.left, tree.right);
  const side = precedes(node, tree) ? 'left' : 'right';
  tree[side] = remove(tree[side]!, node);
  return updated(tree);
}

function join<T>(left: Tree<T>, right: Tree<T>): Tree<T> {
  if (left === undefined || right === undefined) return left ?? right;
  if (left.priority > right.priority) left.right = join(left.right, right);
  else right.left = join(left, right.left);
  return updated(left.priority > right.priority ? left : right);
}

function updated<T>(node: IntervalNode<T>): IntervalNode<T> {
  const { left, right } = node;
  node.max = node.to;
  if (left !== undefined && left.max > node.max) node.max = left.max;
  if (right !== undefined && right.max > node.max) node.max = right.max;
  return node;
}

function precedes<T>(a: IntervalNode<T>, b: IntervalNode<T>): boolean {
  return a.from === b.from ? a.serial < b.serial : a.from < b.from;
}

/** A hash in place of a random priority, so that simulations repeat. */
function mix(serial: number): number {
  const half = Math.imul(serial ^ (serial >>> 16), 0x85ebca6b);
  return Math.imul(half ^ (half >>> 13), 0xc2b2ae35) >>> 2;
}
