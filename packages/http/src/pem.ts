/** Removes the indentation and the empty lines that PEM gets in YAML or in an email, which OpenSSL does not accept. */
export function tidyPem(text: string): string {
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  return `${lines.filter((line) => line !== '').join('\n')}\n`;
}

/** Whether the text has a private key with a passphrase. OpenSSL reports that only as an interrupted operation. */
export function hasPassphrase(text: string): boolean {
  return /BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: *4, *ENCRYPTED/.test(text);
}
