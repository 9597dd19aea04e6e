import assert from 'node:assert/strict';
import { startOf } from '../dist/graphemes.js';
import { truncate } from '../dist/live/truncate.js';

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
});
