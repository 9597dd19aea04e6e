import assert from 'node:assert/strict';
import { startOf } from '../dist/graphemes.js';
import { truncate } from '../dist/live/truncate.js';
import { nameLines } from '../dist/page/name-lines.js';

const GRAPHEMES = ['x', '😀', '👍🏽', '👨‍👩‍👧', '🇩🇪', 'e\u0301'];

describe('A text that is shortened', () => {
  it('keeps as many whole graphemes as fit into a length', () => {
    for (const grapheme of GRAPHEMES)
      for (let length = 0; length <= 4 * grapheme.length; length++)
        assert.equal(
          startOf(grapheme.repeat(3), length),
          grapheme.repeat(Math.min(3, Math.floor(length / grapheme.length))),
        );
  });

  it('keeps whole graphemes at the edge of a terminal', () => {
    for (const grapheme of GRAPHEMES)
      for (let width = 2; width < 9; width++)
        assert.match(truncate(`a${grapheme.repeat(10)}`, width), new RegExp(`^a?(${grapheme})*…$`));
  });

  it("keeps whole graphemes in the lines of a node's name in the dashboard", () => {
    for (const each of GRAPHEMES)
      assert.deepEqual(nameLines(`eu-${each.repeat(14)}`), ['eu-', each.repeat(12), each.repeat(2)]);
  });
});
