import assert from 'node:assert/strict';
import { HistoryPages, readHistory } from '@coterie/engine-history/internal';
import { type Material, Mutator, texts } from '@coterie/test-support/hostile-input/mutate';
import type { Prng } from '@coterie/testkit';
import type { Target } from '../target.js';

const node = {
  ...{ at: 1e12, up: 1, kind: 'node', format: 1, node: 3, cluster: 'fuzz' },
  ...{ names: { 1: 'one', 3: 'three' }, settings: { token: '1000' } },
};
const records = [
  node,
  { kind: 'start' },
  { kind: 'left', ring: '1.4', members: [1, 3], why: 'the token was lost', age: 1000, sentTo: 1, resent: 4 },
  {
    kind: 'ring',
    ring: '1.8',
    members: [3],
    left: [1],
    joined: [],
    rounds: 2,
    took: 9,
    sent: 3,
    heard: { 1: 2 },
  },
  { kind: 'search', rounds: 4, sent: 3, heard: {} },
  { kind: 'synchronised', took: 3, resent: 0 },
  { kind: 'quorum', quorate: false, why: 'a vote is missing' },
  { kind: 'link', link: 0, peer: 1, down: true, why: 'no answer' },
  { kind: 'stall', time: 5000 },
  { kind: 'goodbye', from: 1 },
  { kind: 'gap', records: 9, why: 'the disk was full or slow' },
  { kind: 'end', how: 'asked', why: 'SIGTERM' },
].map((record, i) => JSON.stringify({ at: 1e12 + i, up: i, ...record }));
const sound = new Set(records);

const material: Material = {
  seeds: texts(`\n${records.join('\n')}\n`, `${records.toReversed().join('\n\n')}\n${records.join('\n')}`),
  words: texts(
    ...['\n', '\r', '\0', '"', '{', '[', '}', '\\', '\ufeff', '"at":1e999,', '"at":-9e15,', '"up":null,'],
    ...['"kind":"node"', '"kind":"__proto__",', '"members":[[1]],', '"heard":{"1":"x"},', '"names":{"3":4},'],
    ...records.map((record) => `${record}\n`),
  ),
};
const mutator = new Mutator(8000);
/** Bytes of a page. */
const PAGE = 300;

/** What the files of a history may hold after a power loss, or on a failing disk. */
export const history: Target = {
  name: 'history',
  about: 'files of a history',
  inputs: 200_000,
  length: 10_000,
  stateless: true,
  async play(source) {
    const generate = (random: Prng) => mutator.next(random, material);
    for (let input = source.next(generate); input !== undefined; input = source.next(generate)) {
      const file = Buffer.from(input);
      const began = source.now();
      const outcome = read(file.toString());
      await readPages(file);
      source.took(source.now() - began, outcome);
    }
  },
};

/** Damage costs the lines that it strikes, and no others. */
function read(text: string): string {
  const lines = text.split('\n').filter((line) => line !== '');
  const intact = lines.filter((line) => sound.has(line));
  if (intact.includes(records[0]!)) assert.equal(readHistory(text)?.node, node.node);
  const found = readHistory(text, node.node);
  assert.ok(found.records.length >= intact.length, 'intact records are lost');
  assert.equal(found.records.length + found.damaged, lines.length);
  for (const { at } of found.records) assert.ok(!Number.isNaN(new Date(at).getTime()), `the time ${at}`);
  return found.damaged === 0 ? 'whole' : 'damaged';
}

async function readPages(file: Buffer): Promise<void> {
  const pages = new HistoryPages({
    numbers: () => Promise.resolve([1]),
    content: () => Promise.resolve(file),
  });
  const found: string[] = [];
  for (let before: number | undefined; ;) {
    const page = await pages.read(before === undefined ? {} : { before }, PAGE);
    if (page.lines.length === 0) break;
    assert.ok(page.lines.length === 1 || page.end - page.begin <= PAGE, 'a page is too long');
    assert.ok(page.begin < (before ?? Infinity), 'the pages have no end');
    found.unshift(...page.lines);
    before = page.begin;
  }
  const whole = file.toString('utf8', 0, file.lastIndexOf('\n') + 1);
  assert.deepEqual(
    found,
    whole.split('\n').filter((line) => line !== ''),
  );
}
