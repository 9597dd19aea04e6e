import { isMisdecoded, NOT_TEXT } from './decode-text.js';

/**
 * Parses the text of a user's JSON file.
 * @throws SyntaxError whose message continues a sentence that begins with the file's name, and does not quote the file
 */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new SyntaxError(isMisdecoded(text) ? NOT_TEXT : `is not valid JSON: ${jsonFault(error as Error)}`);
  }
}

/** Returns the message of an error of `JSON.parse` without the input that it quotes, which may contain a secret. */
export function jsonFault({ message }: Error): string {
  if (!message.endsWith('is not valid JSON')) return message;
  return /^Unexpected token '[^\w\s]'/.exec(message)?.[0] ?? 'Unexpected text outside double quotes';
}
