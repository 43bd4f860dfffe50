// Makes a click act on what the user saw: nothing moves under the pointer, and a second click does nothing.

const doubleClickMillis = 500;
const doubleClickPixels = 2;

// A row stays this long after the pointer has moved on it. A button in a row stays until the pointer leaves it.
const rowMillis = 3000;

/** @type {Map<Node, () => void>} The latest arrangement of each element that has to wait. */
const waiting = new Map();
/** @type {Element | null} */
let aim = null;
/** @type {{ control: Element | null, aim: Element | null, event: MouseEvent } | undefined} */
let lastClick;
let timer = 0;

/**
 * Arranges the children of an element now or, if that would move the row that the user points at, once they stop.
 * @param {Node} parent
 * @param {() => void} arrange
 * @param {boolean} moves Whether it adds, removes or reorders any.
 */
export function whenSteady(parent, arrange, moves = true) {
  waiting.delete(parent);
  if (aim && !aim.isConnected)
    setAim(null);
  if (moves && aim?.closest('main')?.contains(parent) && aim.compareDocumentPosition(parent) & Node.DOCUMENT_POSITION_PRECEDING)
    waiting.set(parent, arrange);
  else
    arrange();
  document.getElementById('held')?.toggleAttribute('hidden', waiting.size === 0);
}

export function guardPointer() {
  addEventListener('pointermove', event => {
    // What the user has just clicked must be free to show the result.
    const pointed = event.pointerType === 'touch' ? null : aimOf(event);
    setAim(pointed === lastClick?.aim ? null : pointed);
  });
  addEventListener('click', guardClick, { capture: true });
  addEventListener('keydown', () => setAim(null));
  addEventListener('hashchange', () => setAim(null));
  addEventListener('blur', () => setAim(null));
  document.documentElement.addEventListener('pointerleave', () => setAim(null));
}

/** @type {(event: Event, selector: string) => Element | null} */
const closest = ({ target }, selector) => target instanceof Element ? target.closest(selector) : null;

/** @param {Event} event */
const aimOf = event => closest(event, 'main :is(tbody tr, li), main :is(tbody, li) button');

/** @param {Element | null} pointed */
function setAim(pointed) {
  aim = pointed;
  clearTimeout(timer);
  if (!aim)
    waiting.forEach((arrange, parent) => whenSteady(parent, arrange));
  else if (!aim.matches('button'))
    timer = setTimeout(() => setAim(null), rowMillis);
}

/** @param {MouseEvent} event Its detail counts the clicks, and is 0 for the keyboard. */
function guardClick(event) {
  const control = closest(event, 'button, a, summary, label');
  const last = lastClick;
  const hitsNewcomer = last && control !== last.control && event.timeStamp - last.event.timeStamp < doubleClickMillis
    && Math.hypot(event.clientX - last.event.clientX, event.clientY - last.event.clientY) <= doubleClickPixels;
  if (control && (event.detail > 1 || (event.detail === 1 && hitsNewcomer))) {
    event.preventDefault();
    event.stopPropagation();
  } else if (event.detail > 0) {
    lastClick = { control, aim: aimOf(event), event };
    // The click must reach its control before the rows move.
    setTimeout(() => setAim(null));
  }
}
