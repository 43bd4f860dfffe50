// Keys and values are bytes. Here they become text for people, and back.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

// Controls, and characters that are invisible or change the direction of the text around them.
const hidden = /[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]/g;

export const encode = text => encoder.encode(text);

/** @type {(bytes: Bytes, prefix: Bytes) => boolean} */
export const startsWith = (bytes, prefix) => prefix.every((byte, at) => byte === bytes[at]);

/** @type {(left: Bytes, right: Bytes) => boolean} */
export const areEqual = (left, right) => left.length === right.length && startsWith(left, right);

/**
 * The first bytes, without a part of a letter at their end.
 * @type {(bytes: Bytes, length: number) => Bytes}
 */
export function headOf(bytes, length) {
  let end = length;
  while (end > length - 3 && (bytes[end] & 0xc0) === 0x80)
    end--;
  return bytes.subarray(0, end);
}

export function fromBase64(text) {
  return Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), letter => letter.charCodeAt(0));
}

export function toBase64(bytes) {
  let text = '';
  for (let at = 0; at < bytes.length; at += 0x8000)
    text += String.fromCharCode(...bytes.subarray(at, at + 0x8000));
  return btoa(text);
}

/** Base64 for query parameters and links. */
export const toUrl = bytes => urlOf(toBase64(bytes));

/** The same from the base64 of an answer. */
export const urlOf = base64 => base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

/** The text of valid UTF-8, else null. */
export function decode(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

/** A key or value of the REST API: text, or base64 beside it. */
export const field = (body, name) => body[name] !== undefined ? encode(body[name]) : fromBase64(body[`${name}_base64`] ?? '');

/** One line for people: what cannot be seen is spelled out, and bytes that are not text are shown as \xNN. */
export function show(bytes) {
  const text = decode(bytes);
  if (text === null) {
    return Array.from(bytes, byte => byte >= 0x20 && byte < 0x7f && byte !== 0x5c ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`).join('');
  }
  const edges = spaces => '␣'.repeat(spaces.length);
  return text.replace(/^ +|(?<! ) +$/g, edges).replace(hidden, letter => {
    const code = letter.codePointAt(0);
    return letter === '\n' ? '↵' : `⟨U+${code.toString(16).toUpperCase().padStart(4, '0')}⟩`;
  });
}

/** A text as one word of a shell command. What a page would hide or collapse is escaped, in the $'…' of bash and zsh. */
export function shellWord(text) {
  if (text.search(hidden) < 0 && !/ {2}|[^\S ]/.test(text))
    return `'${text.replaceAll("'", "'\\''")}'`;
  const escaped = letters => Array.from(encode(letters), byte => `\\${byte.toString(8).padStart(3, '0')}`).join('');
  return `$'${text.replace(/[^\w/.-]+/g, escaped)}'`;
}

/** Whether people can edit the bytes in a text field, which keeps neither controls nor mixed line ends. */
export function isEditableText(bytes) {
  const text = decode(bytes);
  if (text === null || /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f]/.test(text))
    return false;
  return !text.includes('\r') || !/[^\r]\n|^\n|\r(?!\n)/.test(text);
}

/** Sixteen bytes a line, in hexadecimal. */
export function toHex(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16)
    lines.push(Array.from(bytes.subarray(at, at + 16), byte => byte.toString(16).padStart(2, '0')).join(' '));
  return lines.join('\n');
}

/** The same lines as letters, with a dot for what has none. */
export function toLetters(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16)
    lines.push(Array.from(bytes.subarray(at, at + 16), byte => byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '·').join(''));
  return lines.join('\n');
}

export function fromHex(text) {
  const digits = text.replace(/\s+/g, '');
  if (/[^0-9a-f]/i.test(digits))
    throw new Error(`"${digits.match(/[^0-9a-f]/i)[0]}" is not a hexadecimal digit.`);
  if (digits.length % 2)
    throw new Error('Each byte needs two hexadecimal digits; one is missing.');
  return Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16));
}
