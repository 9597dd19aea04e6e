import assert from 'node:assert/strict';
import { type } from 'arktype';
import { Type } from 'typebox';
import * as v from 'valibot';
import { z } from 'zod';
import { fitOf } from '../dist/definition/row-fit.js';

type Rule = (text: string) => boolean;

const hidesRules = (schema: object): boolean => fitOf(schema as never, undefined, [])!.hidesRules;
const LIMIT = 5;
const ALLOWED = ['a'];
const isShort: Rule = (text) => text.length < 5;
const isBelowLimit: Rule = (text) => text.length < LIMIT;

describe('A rule of a schema', () => {
  it('counts as hidden in each library if its function refers to a variable', () => {
    for (const schemaOf of [
      (rule: Rule) => z.string().refine(rule),
      (rule: Rule) => z.custom(rule as never),
      (rule: Rule) => v.pipe(v.string(), v.check(rule)),
      (rule: Rule) => v.pipe(v.array(v.string()), v.checkItems(rule)),
      (rule: Rule) => v.custom(rule as never),
      (rule: Rule) => type('string').narrow(rule),
      (rule: Rule) => Type.Refine(Type.String(), rule),
    ])
      assert.deepEqual(
        [isBelowLimit, isShort].map((rule) => hidesRules(schemaOf(rule))),
        [true, false],
        String(schemaOf),
      );
  });

  it('counts as hidden wherever its function names the variable', () => {
    for (const rule of [
      (text) => isShort(text),
      (text) => [...ALLOWED].includes(text),
      (text) => text === `a${LIMIT}`,
      (text) => text !== "'" && text.length < LIMIT && text !== "'",
      (text) => text !== process.env['RESERVED'],
      (text, limit = LIMIT) => text.length < limit,
    ] as Rule[])
      assert.ok(hidesRules(z.string().refine(rule)), String(rule));
  });

  it('does not count as hidden for parameters, local variables, literals and built-in classes', () => {
    for (const rule of [
      ({ length }) => Number.isInteger(length) && length < 1e3,
      (text) => text !== 'LIMIT' && /^[a-z]+$/u.test(text),
      (text) => new Set(text).size > 0 && text.split('').every((letter) => letter !== undefined),
      function (text) {
        const size = text.length;
        return size > 0;
      },
    ] as Rule[])
      assert.ok(!hidesRules(z.string().refine(rule)), String(rule));
  });

  it("does not count as hidden for the functions of a library's own checks", () => {
    for (const schema of [z.hostname(), z.instanceof(Uint8Array), v.pipe(v.string(), v.creditCard())])
      assert.ok(!hidesRules(schema));
  });
});
