import { nameLines } from './name-lines.js';
import type { RingNode, State } from './update.js';

const SVG = 'http://www.w3.org/2000/svg';
const RADIUS = 118;
/** Nodes that are not in the ring stand outside. */
const OUTSIDE = 146;
const LINE_HEIGHT = 19;
/** The lines of all names together for which there is room. */
const MAX_LINES = 16;

interface Place {
  readonly node: RingNode;
  readonly angle: number;
  readonly x: number;
  readonly y: number;
}

let drawn = '';

/**
 * Draws the nodes in the order in which the token visits them, clockwise, and the links of the node that tells this. The table
 * of the nodes says the same in words.
 */
export function drawRing(svg: SVGSVGElement, state: State): void {
  const { nodes, node: own } = state;
  // The picture changes seldom, and a new one would end the title that the pointer shows.
  const picture = JSON.stringify([
    own,
    nodes.map(({ nodeId, name, member, links }) => [nodeId, name, member, links.map(({ up }) => up)]),
  ]);
  if (picture === drawn) return;
  drawn = picture;
  const places = nodes.map((node, i): Place => {
    const angle = (2 * Math.PI * i) / nodes.length - Math.PI / 2;
    const radius = node.member ? RADIUS : OUTSIDE;
    return { node, angle, x: radius * Math.cos(angle), y: radius * Math.sin(angle) };
  });
  const center = places.find(({ node }) => node.nodeId === own);
  const members = nodes.filter(({ member }) => member).length;
  const size = nodes.length > 24 ? 9 : nodes.length > 12 ? 11 : 15;
  const lines = Math.max(...nodes.map((node) => nameLines(node.name).length));
  svg.setAttribute(
    'aria-label',
    `${members} of ${nodes.length} nodes are in the ring. The node table has the details.`,
  );
  svg.replaceChildren(
    make('circle', { class: 'way', r: RADIUS }),
    ...arrows(places),
    ...(center === undefined ? [] : places.flatMap((place) => chords(center, place))),
    ...places.map((place) => dot(place, size, place === center)),
    ...(lines * nodes.length > MAX_LINES ? [] : places.map(label)),
  );
  const { x, y, width, height } = svg.getBBox();
  const half = Math.max(200, -x, x + width) + 4;
  svg.setAttribute('viewBox', `${-half} ${y - 4} ${2 * half} ${height + 8}`);
}

/** Between two nodes, the way of the token. */
function arrows(places: readonly Place[]): SVGElement[] {
  if (places.filter(({ node }) => node.member).length < 2) return [];
  const step = (2 * Math.PI) / places.length;
  const count = Math.min(places.length, 8);
  return Array.from({ length: count }, (_, i) => {
    const angle = places[Math.floor((i * places.length) / count)]!.angle + step / 2;
    const turn = (angle * 180) / Math.PI + 90;
    return make('path', {
      class: 'arrow',
      d: 'M-4,-4 L4,0 L-4,4 Z',
      transform: `translate(${RADIUS * Math.cos(angle)} ${RADIUS * Math.sin(angle)}) rotate(${turn})`,
    });
  });
}

/** A line for each link between two nodes, side by side. */
function chords(from: Place, to: Place): SVGElement[] {
  const { links, member } = to.node;
  if (!member) return [];
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy) || 1;
  return links.map(({ link, up }, i) => {
    const aside = (i - (links.length - 1) / 2) * 14;
    // Lines that all bend to the middle would hide one another on a small ring.
    const x = (from.x + to.x) / 2 - (dy / length) * aside;
    const y = (from.y + to.y) / 2 + (dx / length) * aside;
    const line = make('path', {
      class: up ? 'link' : 'link down',
      d: `M${from.x},${from.y} Q${x},${y} ${to.x},${to.y}`,
    });
    line.append(title(`Link ${link} to ${nameOf(to.node)}: ${up ? 'up' : 'down'}`));
    return line;
  });
}

function dot({ node, x, y }: Place, size: number, own: boolean): SVGElement {
  const group = make('g', {
    class: ['node', node.member ? 'member' : 'absent', own ? 'own' : ''].join(' ').trim(),
    transform: `translate(${x} ${y})`,
  });
  const id = make('text', {
    'text-anchor': 'middle',
    dy: '.35em',
    'font-size': size * (node.nodeId > 99 ? 0.7 : 0.95),
  });
  id.textContent = `${node.nodeId}`;
  group.append(
    title(`${nameOf(node)}: ${node.member ? 'member' : 'not in the ring'}`),
    make('circle', { r: size }),
    id,
  );
  return group;
}

function label({ node, angle, x, y }: Place): SVGElement {
  const [cos, sin] = [Math.cos(angle), Math.sin(angle)];
  const side = Math.abs(cos) < 0.25 ? 'middle' : cos > 0 ? 'start' : 'end';
  const lines = nameLines(node.name);
  // The lines grow away from the ring: upwards at its top, and downwards at its bottom.
  const top = y + 29 * sin + 5 - ((lines.length - 1) * LINE_HEIGHT * (1 - sin)) / 2;
  const text = make('text', { class: 'name', 'text-anchor': side });
  for (const [i, line] of lines.entries())
    text.appendChild(make('tspan', { x: x + 23 * cos, y: top + i * LINE_HEIGHT })).textContent = line;
  return text;
}

function nameOf({ nodeId, name }: RingNode): string {
  return name === undefined ? `node ${nodeId}` : `${name} (${nodeId})`;
}

function title(text: string): SVGElement {
  const made = make('title', {});
  made.textContent = text;
  return made;
}

function make(tag: string, attributes: Readonly<Record<string, string | number>>): SVGElement {
  const made = document.createElementNS(SVG, tag) as SVGElement;
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, `${value}`);
  return made;
}
