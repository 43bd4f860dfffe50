// The console's text field with CodeMirror. ./pack bundles this file; a program without the bundle uses the plain field of field.js.

import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands';
import { json } from '@codemirror/lang-json';
import { yaml } from '@codemirror/lang-yaml';
import { bracketMatching, foldGutter, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { highlightSelectionMatches, openSearchPanel, search, searchKeymap } from '@codemirror/search';
import { Compartment, EditorState } from '@codemirror/state';
import { EditorView, highlightActiveLineGutter, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';

/** @import { Field, FieldOptions } from '../Files/field.js' */

const languages = { json: json(), yaml: yaml(), text: [] };

// The variables are those of console.css, so the editor follows the theme.
const colours = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--name)' },
  { tag: tags.string, color: 'var(--good)' },
  { tag: [tags.number, tags.bool, tags.null, tags.labelName, tags.typeName], color: 'var(--warning)' },
  { tag: [tags.comment, tags.meta], color: 'var(--soft)', fontStyle: 'italic' },
]);

const control = { background: 'var(--panel)', color: 'inherit', border: '1px solid var(--line)', borderRadius: '5px', fontSize: '13px' };
const theme = EditorView.theme({
  '&': { height: '100%' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '12.5px/1.55 var(--mono)', overflow: 'auto' },
  '.cm-content': { padding: '8px 0', caretColor: 'var(--text)' },
  '.cm-gutters': { background: 'var(--panel)', color: 'var(--soft)', borderColor: 'var(--faint)' },
  '.cm-activeLineGutter, .cm-foldPlaceholder': { background: 'var(--faint)', border: 'none' },
  '.cm-panels': { background: 'var(--faint)', color: 'inherit', borderColor: 'var(--line)', zIndex: 1 },
  '.cm-panel.cm-search [name=close]': { color: 'inherit' },
  // This button selects all matches, but the field has only one selection.
  '.cm-search [name=select]': { display: 'none' },
  '.cm-textfield, .cm-button': control,
  '.cm-searchMatch': { background: 'var(--warning-faint)' },
  '.cm-searchMatch-selected': { outline: '1px solid var(--warning)' },
  '.cm-selectionMatch': { background: 'var(--accent-faint)' },
});

/**
 * @param {FieldOptions} options
 * @returns {Field}
 */
export function createField({ label, wraps, onInput }) {
  const element = document.createElement('div');
  element.className = 'field';
  // Within a shadow root, CodeMirror adopts its style sheets. Elsewhere it adds a style element, which the content policy forbids.
  const root = element.attachShadow({ mode: 'open' });
  const settings = new Compartment();
  const undoable = new Compartment();
  const view = new EditorView({
    root,
    parent: root,
    extensions: [
      lineNumbers(), foldGutter(), highlightActiveLineGutter(), highlightSpecialChars(), wraps ? EditorView.lineWrapping : [],
      undoable.of(history()), bracketMatching(), search({ top: true }), highlightSelectionMatches(),
      keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap, indentWithTab]),
      theme, syntaxHighlighting(colours), settings.of([]),
      EditorView.contentAttributes.of({ 'aria-label': label }),
      EditorView.updateListener.of(update => update.docChanged && onInput()),
    ],
  });
  return {
    element,
    text: () => view.state.doc.toString(),
    replace(changes) {
      // The history starts anew, because undoing an edit of the old text would garble the new one.
      view.dispatch({ changes, effects: undoable.reconfigure([]) });
      view.dispatch({ effects: undoable.reconfigure(history()) });
    },
    configure(language, isReadOnly) {
      view.dispatch({ effects: settings.reconfigure([languages[language], EditorState.readOnly.of(isReadOnly)]) });
    },
    select(anchor, head) {
      view.focus();
      view.dispatch({ selection: { anchor, head }, scrollIntoView: true });
    },
    search: () => openSearchPanel(view),
    close: () => view.destroy(),
  };
}
