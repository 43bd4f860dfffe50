// Builds and updates elements. Text always becomes text nodes, never markup.

import { whenSteady } from './aim.js';

const svgNames = new Set(['svg', 'path', 'line', 'circle', 'rect', 'g', 'text']);

/**
 * Creates an element. Attributes that start with "on" are listeners; null, undefined and false leave an attribute out. A button ignores
 * clicks while its action runs, and says what went wrong with it.
 * @template {string} Name
 * @param {Name} name
 * @param {Record<string, unknown>} [attributes]
 * @param {unknown[]} children
 * @returns {Name extends keyof HTMLElementTagNameMap ? HTMLElementTagNameMap[Name] : SVGElement}
 */
export function h(name, attributes, ...children) {
  const element = svgNames.has(name) ? document.createElementNS('http://www.w3.org/2000/svg', name) : document.createElement(name);
  for (const [key, value] of Object.entries(attributes ?? {})) {
    if (value === undefined || value === null || value === false)
      continue;
    if (key.startsWith('on'))
      setHandler(element, key, name === 'button' && key === 'onclick' ? oneAtATime(value) : value);
    else if (key === 'value')
      element.value = value;
    else
      element.setAttribute(key, value === true ? '' : value);
  }
  element.append(...nodes(children));
  return element;
}

function setHandler(element, name, action) {
  element[name] = action;
  (element.handlers ??= new Set()).add(name);
}

const oneAtATime = action => async event => {
  const button = event.currentTarget;
  if (button.ariaBusy)
    return;
  button.ariaBusy = 'true';
  await attempt(() => action(event));
  button.ariaBusy = null;
};

const keyOf = node => node?.dataset?.key;
const isAlike = (have, want) => have?.nodeName === want.nodeName && keyOf(have) === keyOf(want);

/**
 * Makes the children of an element equal to the given ones. Those that are alike stay, with their focus, and get the new listeners. A row
 * needs a `data-key`, so that it never turns into another.
 */
export function update(parent, ...children) {
  const wanted = nodes(children);
  const moves = wanted.length !== parent.childNodes.length || wanted.some((want, at) => !isAlike(parent.childNodes[at], want));
  whenSteady(parent, () => arrange(parent, wanted), moves);
}

function arrange(parent, wanted) {
  const wantedKeys = new Set(wanted.map(keyOf));
  [...parent.children].filter(have => keyOf(have) !== undefined && !wantedKeys.has(keyOf(have))).forEach(have => have.remove());
  const keyed = new Map([...parent.children].map(have => [keyOf(have), have]));
  let next = parent.firstChild;
  for (const want of wanted) {
    const have = keyOf(want) === undefined ? next : keyed.get(keyOf(want));
    keyed.delete(keyOf(want));
    const kept = isAlike(have, want) ? have : want;
    if (kept === next)
      next = next.nextSibling;
    else
      parent.insertBefore(kept, next);
    if (kept !== want) {
      sync(kept, want);
    } else if (have && have === next && keyOf(have) === undefined) {
      next = next.nextSibling;
      have.remove();
    }
  }
  while (next) {
    const rest = next;
    next = next.nextSibling;
    rest.remove();
  }
}

/** Replaces the children of an element with the given ones, which may be nested or left out as in `h`. */
export const fill = (parent, ...children) => parent.replaceChildren(...nodes(children));

function sync(have, want) {
  if (have.nodeType === Node.TEXT_NODE) {
    if (have.data !== want.data)
      have.data = want.data;
    return;
  }
  for (const { name } of [...have.attributes]) {
    if (!want.hasAttribute(name) && name !== 'open' && name !== 'aria-busy')
      have.removeAttribute(name);
  }
  for (const { name, value } of want.attributes) {
    if (have.getAttribute(name) !== value)
      have.setAttribute(name, value);
  }
  have.handlers?.forEach(name => have[name] = null);
  want.handlers?.forEach(name => setHandler(have, name, want[name]));
  update(have, ...want.childNodes);
}

function nodes(children) {
  return children.flat(Infinity).filter(child => child !== undefined && child !== null && child !== false)
    .map(child => child instanceof Node ? child : document.createTextNode(String(child)));
}

/** Says something for a few seconds, also to screen readers. */
export function tell(text, kind = 'done', millis = kind === 'failed' ? 12000 : 5000) {
  const message = h('p', { class: `message ${kind}` }, text);
  document.getElementById('messages').append(message);
  setTimeout(() => message.remove(), millis);
}

/** Removes the results of earlier actions, which could be taken for that of the next one. */
export const clearMessages = () => document.getElementById('messages').replaceChildren();

/** Removes the failures of earlier actions, which could be taken for those of the key that is shown next. */
export const clearFailures = () => document.querySelectorAll('#messages .failed').forEach(message => message.remove());

const running = new Set();

/**
 * Shows what long work reports, until it ends or the user cancels it.
 * @type {<Result>(work: (report: (text: string) => void, signal: AbortSignal) => Promise<Result>) => Promise<Result>}
 */
export async function withProgress(work) {
  const cancelling = new AbortController();
  const state = h('span');
  const message = h('p', { class: 'message' }, state, ' ', actionButton('Stop', () => cancelling.abort()));
  running.add(cancelling);
  try {
    return await work(text => {
      state.textContent = text;
      if (!message.isConnected)
        document.getElementById('messages').append(message);
    }, cancelling.signal);
  } finally {
    running.delete(cancelling);
    message.remove();
  }
}

/** Ends all long work, so that nothing reaches a browser whose user has signed out. */
export const cancelProgress = () => running.forEach(cancelling => cancelling.abort());

/** Runs an action of the user, and says what went wrong. Returns whether it succeeded. */
export async function attempt(action) {
  try {
    await action();
    return true;
  } catch (fault) {
    if (fault.name !== 'AbortError')
      tell(fault.message, 'failed');
    return false;
  }
}

/** @type {(label: string, action: () => unknown, kind?: string) => HTMLButtonElement} */
export const actionButton = (label, action, kind) => h('button', { type: 'button', class: kind, onclick: () => action() }, label);

/**
 * @typedef {object} Question
 * @property {unknown} title
 * @property {unknown} [text] One paragraph, or an array of them.
 * @property {unknown} [content]
 * @property {object[]} [fields] Each has a name and a label, and may have a type, value, hint, options and `required`.
 * @property {string} [button] Without it, the dialog only informs.
 * @property {string} [cancel]
 * @property {boolean} [isDangerous]
 * @property {boolean} [isStoppable] Whether closing the dialog stops its action. Otherwise it cannot be closed while that runs.
 * @property {(values: Record<string, string>) => unknown} [action] The dialog stays open, with the reason, until it succeeds.
 */

/**
 * Asks in a dialog. One in which the user has typed has the class `edited`.
 * @param {Question} question
 * @returns {Promise<boolean>}
 */
export function ask({ title, text, content, fields = [], button, cancel = 'Cancel', isDangerous, isStoppable, action = () => {} }) {
  return new Promise(resolve => {
    const fault = h('p', { class: 'fault', role: 'alert' });
    const inputs = fields.map(field => {
      const id = `field-${field.name}`;
      const common = { id, name: field.name, required: field.required, autocomplete: field.autocomplete ?? 'off', 'aria-describedby': field.hint ? `${id}-hint` : null };
      const input = field.options
        ? h('select', common, field.options.map(([value, label]) => h('option', { value, selected: value === field.value }, label)))
        : field.type === 'textarea'
          ? h('textarea', { ...common, rows: 10, spellcheck: 'false', value: field.value ?? '' })
          : h('input', { ...common, type: field.type ?? 'text', value: field.value ?? '', spellcheck: 'false', placeholder: field.placeholder });
      return h('p', {}, h('label', { for: id }, field.label), input, field.hint && h('small', { id: `${id}-hint` }, field.hint));
    });
    const submit = h('button', { class: isDangerous ? 'danger' : 'primary' }, button);
    const back = h('button', { type: 'button', onclick: () => dialog.close() }, cancel);
    let mayBeDone = false;
    const form = h('form', {
      onsubmit: async event => {
        event.preventDefault();
        if (submit.disabled)
          return;
        [submit.disabled, back.disabled, fault.textContent] = [true, !isStoppable, ''];
        try {
          await action(Object.fromEntries(fields.map(field => [field.name, form.elements[field.name].value])));
          dialog.close('done');
        } catch (problem) {
          // A repeat is often refused because the first attempt has succeeded.
          fault.textContent = mayBeDone && !problem.mayBeApplied
            ? `The earlier attempt may have been applied, so check the result. This one failed: ${problem.message}` : problem.message;
          mayBeDone ||= problem.mayBeApplied;
          if (!dialog.open)
            tell(fault.textContent, 'failed');
        }
        [submit.disabled, back.disabled] = [false, false];
      },
    },
    h('h2', { id: 'dialog-title' }, title), [text].flat().filter(Boolean).map(line => h('p', {}, line)), content, inputs, fault,
    h('div', { class: 'buttons' }, back, button && submit));
    const dialog = h('dialog', {
      'aria-labelledby': 'dialog-title',
      oninput: event => event.target.matches('select, [type=checkbox]') || dialog.classList.add('edited'),
      oncancel: event => {
        const warning = 'Press Escape again to discard what you entered.';
        if (back.disabled) {
          event.preventDefault();
        } else if (dialog.matches('.edited') && fault.textContent !== warning) {
          event.preventDefault();
          fault.textContent = warning;
        }
      },
      onclose: () => {
        dialog.remove();
        resolve(dialog.returnValue === 'done');
      },
    }, form);
    document.body.append(dialog);
    dialog.showModal();
  });
}

/**
 * A table in a region that scrolls sideways.
 * @type {(label: string, headings: string[], rows: unknown) => HTMLElement} An empty heading is that of the buttons.
 */
export const table = (label, headings, rows) => h('div', { class: 'wide', tabindex: 0, role: 'region', 'aria-label': label },
  h('table', { class: 'stacked' },
    h('thead', {}, h('tr', {}, headings.map(name => h('th', { scope: 'col' }, name || h('span', { class: 'unseen' }, 'Actions'))))),
    h('tbody', {}, rows)));

/** Whether an editor's content may be dropped. Asks if it has changes. */
export const confirmDiscard = async isChanged => !isChanged || await ask({
  title: 'Discard your changes?', text: 'They have not been saved.', button: 'Discard', cancel: 'Keep editing', isDangerous: true,
});

/**
 * A button that lets the user choose a file, also the same one again.
 * @param {string} label
 * @param {(file: File) => unknown} load
 */
export function fileButton(label, load) {
  const input = h('input', { type: 'file', hidden: true, onchange: () => {
    const [file] = input.files;
    input.value = '';
    if (file)
      attempt(() => load(file));
  } });
  return [h('button', { class: 'quiet', onclick: () => input.click() }, label), input];
}

/** Gives the user a file. */
export function download(name, content) {
  const url = URL.createObjectURL(content);
  h('a', { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

/** Copies a text, and says so. */
export function copyButton(text, label = 'Copy') {
  return h('button', { type: 'button', class: 'quiet', onclick: async () => {
    await navigator.clipboard.writeText(text);
    tell('Copied.');
  } }, label);
}
