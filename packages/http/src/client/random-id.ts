/** 120 random bits. `crypto.randomUUID` is missing on pages without TLS. */
export function randomId(): string {
  const text = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(15))));
  return text.replaceAll('+', '-').replaceAll('/', '_');
}
