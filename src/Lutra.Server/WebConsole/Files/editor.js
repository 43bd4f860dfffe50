// Shows and edits one value as text, as indented JSON or as bytes. Changing between these forms is no edit.

import { areEqual, decode, encode, fromHex, isEditableText, toHex, toLetters } from './bytes.js';
import { actionButton, confirmDiscard, download, fileButton, h, tell, update } from './dom.js';
import { createField, selectLineOf, setText } from './field.js';
import { counted, messageOf, size } from './format.js';
import { indentJson, jsonFault, layOutLike, withoutExtensions } from './json.js';
import { faultOf, languageNames, languageOf } from './syntax.js';

/** @import { Bytes } from './bytes.js' */

const hexBytesMax = 32 * 1024;
const judgeMillis = 300;

// Larger YAML is checked only when it is saved, because the node does that.
const judgedYamlBytesMax = 128 * 1024;

export class ValueEditor {
  /** @type {'text' | 'indented' | 'hex'} */
  #form = 'text';
  /** What was last put into the field. The edited value gets its line ends, and in the indented form its white space. */
  #source = new Uint8Array();
  #timer = 0;
  #judgements = 0;

  /** The stored value on which the draft is based. */
  original = new Uint8Array();

  /**
   * @param {string} name The key.
   * @param {boolean} mayWrite
   * @param {() => void} onChange Called when the user pauses after typing, and when the content was replaced.
   */
  constructor(name, mayWrite, onChange) {
    this.name = name;
    this.mayWrite = mayWrite;
    this.onChange = onChange;
    const onInput = () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#judge(), judgeMillis);
    };
    this.field = createField({ label: 'The value', wraps: true, onInput });
    this.digits = h('textarea', { 'aria-label': 'The value in hexadecimal', spellcheck: 'false', wrap: 'off', oninput: onInput });
    this.letters = h('pre', { class: 'letters', 'aria-hidden': 'true' });
    this.hex = h('div', { class: 'hex' }, this.digits, this.letters);
    this.content = h('div', { class: 'value' });
    this.state = h('span', { class: 'soft space', role: 'status' });
    this.actions = h('span', { class: 'group' });
    this.note = h('p', { class: 'soft' });
    this.warning = h('p', { class: 'invalid', role: 'status' });
    this.element = h('div', { class: 'editor' },
      h('div', { class: 'tools' }, this.state, this.actions, mayWrite && fileButton('Load a file', file => this.#load(file))),
      this.content, this.note, this.warning);
  }

  close() {
    clearTimeout(this.#timer);
    this.field.close?.();
  }

  get isChanged() {
    return !this.has(this.original);
  }

  get #isPartial() {
    return this.#form === 'hex' && this.#source.length > hexBytesMax;
  }

  /** @param {Bytes} bytes */
  has(bytes) {
    try {
      return areEqual(this.value(), bytes);
    } catch {
      return false;
    }
  }

  /** The edited bytes. Throws if hexadecimal digits are wrong. */
  value() {
    if (this.#form === 'hex')
      return this.#isPartial ? this.#source : fromHex(this.digits.value);
    const source = decode(this.#source) ?? '';
    const text = source.includes('\r\n') ? this.field.text().replaceAll('\n', '\r\n') : this.field.text();
    return encode(this.#form === 'indented' ? layOutLike(text, source) : text);
  }

  /** @param {Bytes} bytes */
  set(bytes) {
    if (this.content.firstChild && this.has(bytes))
      this.#judge();
    else if (!isEditableText(bytes))
      this.#show(bytes, 'hex');
    else
      this.#show(bytes, this.#form === 'indented' && !jsonFault(decode(bytes) ?? '') ? 'indented' : 'text');
  }

  /**
   * @param {Bytes} bytes
   * @param {'text' | 'indented' | 'hex'} form
   */
  #show(bytes, form) {
    const text = decode(bytes)?.replaceAll('\r\n', '\n') ?? '';
    if (form !== 'hex' && !isEditableText(bytes))
      throw new Error('These bytes are not plain text, so a text field would change them.');
    if (form === 'indented' && jsonFault(text))
      throw new Error(`This is not valid JSON. ${jsonFault(text)}`);
    this.#source = bytes;
    this.#form = form;
    if (form === 'hex') {
      this.digits.value = toHex(bytes.subarray(0, hexBytesMax));
      this.digits.rows = this.digits.value.split('\n').length + 1;
      this.digits.readOnly = !this.mayWrite || this.#isPartial;
    } else {
      setText(this.field, form === 'indented' ? indentJson(text) : text);
    }
    const wanted = form === 'hex' ? this.hex : this.field.element;
    if (this.content.firstChild !== wanted)
      this.content.replaceChildren(wanted);
    this.#judge();
  }

  /** Shows the language, the size and the syntax error of the content. */
  async #judge() {
    clearTimeout(this.#timer);
    const judgement = ++this.#judgements;
    const isHex = this.#form === 'hex';
    const language = isHex ? 'text' : languageOf(this.name, decode(this.original) ?? '', this.field.text());
    this.field.configure(language, !this.mayWrite);
    // Indenting would not keep comments in their place.
    this.#renderActions(language === 'json' && withoutExtensions(this.field.text()) === this.field.text());
    this.onChange();
    try {
      const bytes = this.value();
      this.letters.textContent = isHex ? toLetters(bytes.subarray(0, hexBytesMax)) : '';
      update(this.state, `${isHex ? 'Bytes' : languageNames[language]}, ${size(bytes.length)}`,
        this.isChanged && h('strong', { class: 'unsaved' }, 'not saved'));
      const fault = language === 'yaml' && bytes.length > judgedYamlBytesMax ? null : await faultOf(language, this.field.text());
      if (judgement === this.#judgements) {
        update(this.warning, fault && [`Not valid ${languageNames[language]}. ${fault} `,
          fault.startsWith('Line') && actionButton('Go there', () => selectLineOf(this.field, fault), 'quiet')]);
      }
    } catch (fault) {
      update(this.warning, messageOf(fault));
    }
  }

  /** @param {boolean} canIndent */
  #renderActions(canIndent) {
    const form = this.#form;
    /** @type {(label: string, wanted: typeof form) => HTMLElement} */
    const formButton = (label, wanted) => actionButton(label, () => this.#show(this.value(), wanted), 'quiet');
    update(this.actions,
      form !== 'hex' && this.field.search && actionButton('Find', this.field.search, 'quiet'),
      form === 'indented' ? formButton('As stored', 'text') : canIndent && formButton('Indent JSON', 'indented'),
      form === 'hex' ? formButton('As text', 'text') : formButton('As bytes', 'hex'),
      actionButton('Download', () => download(this.name.split('/').at(-1) || 'value', new Blob([this.value()])), 'quiet'));
    update(this.note,
      this.#isPartial && `These are the first ${size(hexBytesMax)}. Download the value to see all, and load a file to change it.`,
      form === 'indented' && this.mayWrite && ['Indented for reading. A save keeps the stored layout. ',
        actionButton('Keep the indentation', () => this.#show(encode(this.field.text()), 'text'), 'quiet')]);
  }

  /** @param {File} file */
  async #load(file) {
    if (!await confirmDiscard(this.isChanged))
      return;
    this.set(new Uint8Array(await file.arrayBuffer()));
    tell(`${file.name} (${counted(file.size, 'byte')}) is in the editor. Save it to store it.`);
  }
}

/** @param {Bytes} bytes */
export const renderValue = bytes =>
  h('pre', { class: 'read', tabindex: 0 }, isEditableText(bytes) ? decode(bytes) : toHex(bytes.subarray(0, hexBytesMax)));
