// Shows and edits one value.

import { decode, encode, fromHex, indentJson, isEditableText, isJson, kindOf, show, toHex, toLetters } from './bytes.js';
import { ask, attempt, confirmDiscard, download, fileButton, h, tell } from './dom.js';
import { counted, size } from './format.js';

const hexBytesMax = 32 * 1024;

/** Edits text, JSON or bytes. */
export class ValueEditor {
  constructor(bytes, mayWrite) {
    this.mayWrite = mayWrite;
    this.element = h('div', { class: 'editor' });
    this.original = bytes;
    this.set(bytes);
  }

  set(bytes) {
    this.bytes = bytes;
    this.hasCrLf = (decode(bytes) ?? '').includes('\r\n');
    this.show(isEditableText(bytes) ? 'text' : 'hex');
  }

  isChanged() {
    return !this.has(this.original);
  }

  has(bytes) {
    try {
      const now = this.value();
      return now.length === bytes.length && now.every((byte, at) => byte === bytes[at]);
    } catch {
      return false;
    }
  }

  /** The edited bytes; throws where they are not complete. */
  value() {
    if (this.isPartial)
      return this.bytes;
    return this.mode === 'hex' ? fromHex(this.input.value) : encode(this.hasCrLf ? this.input.value.replaceAll('\n', '\r\n') : this.input.value);
  }

  show(mode) {
    this.mode = mode;
    this.isPartial = mode === 'hex' && this.bytes.length > hexBytesMax;
    const shown = this.isPartial ? this.bytes.subarray(0, hexBytesMax) : this.bytes;
    const kind = kindOf(this.bytes);
    const lines = mode === 'hex' ? Math.ceil(shown.length / 16) : decode(shown).split('\n').length;
    this.input = h('textarea', {
      'aria-label': mode === 'hex' ? 'The value in hexadecimal' : 'The value', spellcheck: 'false', class: mode, wrap: mode === 'hex' ? 'off' : null,
      rows: Math.min(24, Math.max(3, lines + 1)), readonly: !this.mayWrite || this.isPartial, value: mode === 'hex' ? toHex(shown) : decode(shown), oninput: () => this.judge(),
    });
    this.letters = mode === 'hex' && h('pre', { class: 'letters', 'aria-hidden': 'true' }, toLetters(shown));
    this.state = h('span', { class: 'soft', role: 'status' }, { json: 'JSON', text: 'Text', binary: 'Binary' }[kind]);
    this.element.replaceChildren(
      h('div', { class: 'tools' }, this.state, h('span', { class: 'space' }),
        this.mayWrite && h('button', { class: 'quiet', onclick: () => this.indent(), hidden: mode === 'hex' }, 'Indent JSON'),
        h('button', { class: 'quiet', onclick: () => attempt(() => this.switch()) }, mode === 'hex' ? 'As text' : 'As bytes'),
        h('button', { class: 'quiet', onclick: () => this.download() }, 'Download'),
        this.mayWrite && fileButton('Load a file', file => this.load(file))),
      h('div', { class: 'value' }, this.input, this.letters),
      this.isPartial ? h('p', { class: 'soft' }, `The first ${size(hexBytesMax)} of ${size(this.bytes.length)}. Download it to see all, and load a file to change it.`) : '');
  }

  judge() {
    try {
      const bytes = this.value();
      if (this.letters)
        this.letters.textContent = toLetters(bytes);
      const kind = kindOf(bytes);
      const looksLikeJson = kind === 'text' && /^\s*[[{]/.test(this.input.value);
      this.state.textContent = `${looksLikeJson ? 'Text (not valid JSON)' : { json: 'JSON', text: 'Text', binary: 'Binary' }[kind]}, ${size(bytes.length)}`;
    } catch (fault) {
      this.state.textContent = fault.message;
    }
  }

  switch() {
    const bytes = this.value();
    if (this.mode === 'hex' && !isEditableText(bytes))
      throw new Error('These bytes are not plain text, so a text field would change them.');
    this.bytes = bytes;
    this.show(this.mode === 'hex' ? 'text' : 'hex');
  }

  indent() {
    try {
      this.input.value = indentJson(this.input.value);
      this.judge();
    } catch (fault) {
      tell(`This is not valid JSON: ${fault.message}`, 'failed');
    }
  }

  download() {
    download('value', new Blob([this.value()]));
  }

  async load(file) {
    if (!await confirmDiscard(this.isChanged()))
      return;
    this.set(new Uint8Array(await file.arrayBuffer()));
    tell(`${file.name} (${counted(file.size, 'byte')}) is in the editor. Save it to store it.`);
  }
}

/** Asks before values that are not JSON replace ones that are. Each change is [key, before, after]. */
export async function confirmJson(changes) {
  const broken = changes.filter(([, before, after]) => kindOf(before) === 'json' && !isJson(after));
  return broken.length === 0 || await ask({
    title: 'Replace valid JSON with invalid JSON?',
    text: ['Programs may fail to read:', ...broken.map(([key]) => h('bdi', {}, show(key)))],
    button: 'Save anyway',
    cancel: 'Keep editing',
    isDangerous: true,
  });
}

export const renderValue = bytes =>
  h('pre', { class: 'read', tabindex: 0 }, isEditableText(bytes) ? decode(bytes) : toHex(bytes.subarray(0, hexBytesMax)));
