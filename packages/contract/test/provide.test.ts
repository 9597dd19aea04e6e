import assert from 'node:assert/strict';
import { extend, extensionPoint, provide, token } from '@coterie/contract';
import { describeToken } from '@coterie/contract/host';

describe('provide and extend', () => {
  const One = token<number>('test/One', '@acme/one');
  const Many = extensionPoint<number>('test/Many');

  it('tell a token from an extension point of the same name', () => {
    assert.notEqual(extensionPoint('test/One'), One);
    assert.deepEqual(describeToken(One), {
      name: 'test/One',
      isExtensionPoint: false,
      providedBy: '@acme/one',
    });
    assert.deepEqual(describeToken(Many), {
      name: 'test/Many',
      isExtensionPoint: true,
      providedBy: undefined,
    });
  });

  const mistakes: [RegExp, () => unknown][] = [
    [/test\/Many is an extension point: add to it with extend/, () => provide(Many, { useValue: [1] })],
    [/test\/One is no extension point: use provide/, () => extend(One as never, { useValue: 1 })],
    [/needs one of useValue, useClass and useFactory/, () => provide(One, {} as never)],
    [/needs one of/, () => provide(One, { useValue: 1, useFactory: () => 1 })],
    [
      /inject.log is no token/,
      () => provide(One, { inject: { log: undefined as never }, useFactory: () => 1 }),
    ],
  ];
  for (const [message, mistake] of mistakes)
    it(`refuse with ${message.source}`, () => assert.throws(mistake, message));
});
