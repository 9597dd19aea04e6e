/** An engine with tables, defined with the SDK of the built checkout that the parameter `project` of this module's URL names. */
const project = new URL(import.meta.url).searchParams.get('project')!;
const sdk = `${project}/packages/sdk/dist/define/index.js`;
const { defineEngine, table } = (await import(sdk)) as typeof import('@coterie/sdk/define');

export const ledger = defineEngine({
  name: 'ledger',
  durable: true,
  tables: { bookings: table<{ text: string; filler: string }, number>({ unique: ['text'] }) },
  commands: {
    book({ bookings }, text: string) {
      const number = bookings.size;
      // Long enough that pages split while several releases run.
      bookings.set(number, { text, filler: 'x'.repeat(500) });
      return number;
    },
    audit: ({ bookings }) =>
      Array.from(bookings.by('text').range(), ([number, { text }]) => [text, number] as const),
  },
});
