/** Values are easy to find in stored bytes, so the oracle knows where the copies are without knowing any file format. */
export function valueOf(number: number): string {
  return `val${number}ue`;
}

export function valuesIn(files: Iterable<Uint8Array>): string[] {
  return [...files].flatMap(
    (bytes) =>
      Buffer.from(bytes)
        .toString('latin1')
        .match(/val\d+ue/g) ?? [],
  );
}
