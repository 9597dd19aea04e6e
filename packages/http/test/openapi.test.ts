import assert from 'node:assert/strict';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { embedded } from '../dist/embedded-schema.js';

describe('a schema in the OpenAPI document', () => {
  it('repeats no $id, and its references still lead to their targets', () => {
    const tree = {
      $id: 'Tree',
      type: 'object',
      properties: {
        'a/b': { $ref: '#/$defs/name' },
        children: { type: 'array', items: { $ref: 'Tree' } },
        leaf: { $ref: 'Leaf' },
      },
      $defs: { name: { type: 'string' }, leaf: { $id: 'Leaf', type: 'integer' } },
    };
    const $defs = {
      one: embedded(tree as object, '#/$defs/one'),
      two: embedded(tree as object, '#/$defs/two'),
    };
    assert.doesNotMatch(JSON.stringify($defs), /\$id/);
    const validate = new Ajv2020().compile({ $defs, $ref: '#/$defs/two' });
    const trees = [{ 'a/b': 'x', leaf: 1 }, { 'a/b': 1 }, { leaf: 'x' }];
    assert.deepEqual(
      trees.map((child) => validate({ children: [child] })),
      [true, false, false],
    );
  });
});
