// Changes the white space of JSON without touching any number or string, which parsing and printing would round or respell.

const tokenPattern = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

// An unclosed string or comment, and a comma that follows no value, are matched without being captured, so that they stay errors.
const stringOrComment = /"[^"\\]*(?:\\.[^"\\]*)*"?|(\/\/.*|\/\*[^]*?\*\/)|\/\*[^]*/g;
const stringOrTrailingComma = /"[^"\\]*(?:\\.[^"\\]*)*"?|[[{]\s*,|(,)(?=\s*[}\]])/g;

// Deeper levels are not indented further, because the size of the result would be quadratic.
const depthMax = 32;

const unexpectedToken = 'Unexpected token';

/** @type {(text: string) => string[]} */
const tokensOf = text => text.match(tokenPattern) ?? [];

/**
 * Says why a text is not JSON; null if it is. A byte order mark is allowed.
 * @param {string} text
 */
export function jsonFault(text) {
  const message = parserMessage(text);
  if (!message)
    return null;
  const line = message.startsWith(unexpectedToken) ? lineOfUnexpectedToken(text) : /line (\d+) column/.exec(message)?.[1];
  // Some browsers quote the text, which may be a secret.
  const reason = message.replace(/(, (\.\.\.)?"| in JSON at | at line | at position ).*/s, '');
  return line ? `Line ${line}: ${reason}` : reason;
}

/**
 * Replaces the comments and trailing commas that a settings file may have with spaces, so that errors keep their lines.
 * @param {string} text
 */
export function withoutExtensions(text) {
  /** @type {(found: string, extension?: string) => string} */
  const blank = (found, extension) => extension === undefined ? found : found.replace(/[^\n]/g, ' ');
  return text.replace(stringOrComment, blank).replace(stringOrTrailingComma, blank);
}

/** @param {string} text */
function parserMessage(text) {
  try {
    JSON.parse(text.replace(/^\ufeff/, ''));
    return null;
  } catch (fault) {
    return /** @type {SyntaxError} */ (fault).message;
  }
}

/**
 * Chromium gives no position for this error, so this searches for the shortest beginning of the text that has it.
 * @param {string} text
 */
function lineOfUnexpectedToken(text) {
  let good = 0;
  let bad = text.length;
  while (bad - good > 1) {
    const middle = Math.floor((good + bad) / 2);
    if (parserMessage(text.slice(0, middle))?.startsWith(unexpectedToken))
      bad = middle;
    else
      good = middle;
  }
  return text.slice(0, good).split('\n').length;
}

/** @param {string} text Valid JSON. */
export function indentJson(text) {
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, depthMax))}`;
  return tokensOf(text).map((token, at, tokens) => {
    if (token === '{' || token === '[') {
      depth++;
      return '}]'.includes(tokens[at + 1]) ? token : token + line();
    }
    if (token === '}' || token === ']') {
      depth--;
      return '{['.includes(tokens[at - 1]) ? token : line() + token;
    }
    if (token === ',')
      return token + line();
    return token === ':' ? ': ' : token;
  }).join('');
}

/**
 * Gives edited JSON the white space of the original: exactly around the tokens that it begins and ends with, and in the same style
 * between the others. Invalid JSON is returned as it is.
 * @param {string} edited
 * @param {string} original Valid JSON.
 */
export function layOutLike(edited, original) {
  if (jsonFault(edited))
    return edited;
  const tokens = tokensOf(edited);
  const kinds = gapKinds(tokens);
  const oldKinds = gapKinds(tokensOf(original));
  const oldGaps = original.split(tokenPattern);
  const styles = new Map(oldKinds.map((kind, at) => [kind, oldGaps[at]]));
  const growth = kinds.length - oldKinds.length;
  const first = kinds.findIndex((kind, at) => kind !== oldKinds[at]);
  const last = kinds.findLastIndex((kind, at) => kind !== oldKinds[at - growth]);
  const gaps = kinds.map((kind, at) => {
    if (at < first)
      return oldGaps[at];
    return at > last ? oldGaps[at - growth] : styles.get(kind) ?? '';
  });
  return gaps.map((gap, at) => gap + (tokens[at] ?? '')).join('');
}

/**
 * Classifies the gap before each token, and that after the last one, by its depth and the punctuation around it.
 * @param {string[]} tokens
 */
function gapKinds(tokens) {
  let depth = 0;
  return ['^', ...tokens].map((before, at) => {
    depth += Number('{['.includes(before)) - Number('}]'.includes(before));
    const after = tokens[at] ?? '$';
    return before === ':' ? ':' : `${'^{[,'.includes(before) ? before : ''}${depth}${'$}],:'.includes(after) ? after : ''}`;
  });
}
