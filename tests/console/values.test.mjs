import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encode, headOf, show } from '../../src/Lutra.Server/WebConsole/Files/bytes.js';
import { shortcutOf } from '../../src/Lutra.Server/WebConsole/Files/data.js';
import { abridge, describeChanges } from '../../src/Lutra.Server/WebConsole/Files/difference.js';
import { setText } from '../../src/Lutra.Server/WebConsole/Files/field.js';
import { indentJson, jsonFault, layOutLike } from '../../src/Lutra.Server/WebConsole/Files/json.js';
import { faultOf, languageOf } from '../../src/Lutra.Server/WebConsole/Files/syntax.js';

const documents = [
  '{"id":12345678901234567890,"rate":1.10,"host":"blue","tags":[],"text":"a, \\"b\\": {\\u00e9}"}',
  '\ufeff{ "host" :"blue",\r\n\t"list": [1,2, {}]  }\r\n',
  '["blue", [[]], null]\n',
];

test('indenting is no edit, and an edit changes no other byte', () => {
  for (const original of documents) {
    assert.equal(layOutLike(indentJson(original), original), original);
    assert.equal(layOutLike(indentJson(original).replace('blue', 'pink'), original), original.replace('blue', 'pink'));
  }
});

test('added and removed members follow the stored layout', () => {
  const few = { a: 1, b: { c: 2, d: 3 }, e: 4 };
  const many = { a: 1, b: { c: 2, added: 5, d: 3 }, e: 4 };
  for (const space of ['', '\t', '    ']) {
    for (const [before, after] of [[few, many], [many, few]])
      assert.equal(layOutLike(JSON.stringify(after, null, 2), JSON.stringify(before, null, space)), JSON.stringify(after, null, space));
  }
});

test('invalid JSON stays as it was typed, and its error does not quote it', () => {
  assert.equal(layOutLike('{ "a": 1 2 }', '{"a":1}'), '{ "a": 1 2 }');
  assert.doesNotMatch(jsonFault('{"password": hunter2}'), /hunter2/);
});

test('an error in JSON names its line, also where the parser does not', () => {
  for (const wrong of ['[1,]', 'False', "'blue'", 'tru'])
    assert.match(jsonFault(`\ufeff{\n"a": true,\n"b": ${wrong}\n}\n`), /^Line 3: Unexpected token/, wrong);
});

test('JSON may have the comments and trailing commas of a settings file', async () => {
  const text = '// "a\n{"url": "http://a/*,]", /* b\n*/ "list": [1, 2,], }';
  assert.equal(languageOf('a', text), 'json');
  assert.equal(await faultOf('json', text), null);
  for (const wrong of ['[,]', '[1,,]', '[1] /* open', '["open]'])
    assert.notEqual(await faultOf('json', wrong), null, wrong);
  assert.match(await faultOf('json', text.replace('2', 'two')), /^Line 3/);
});

test('shortcuts follow the letters of a Latin keyboard, and the positions of another', () => {
  assert.equal(shortcutOf({ ctrlKey: true, key: 'ы', code: 'KeyS' }), 's');
  assert.equal(shortcutOf({ metaKey: true, key: 'O', code: 'KeyS' }), 'o');
  assert.equal(shortcutOf({ ctrlKey: true, altKey: true, key: 'ś', code: 'KeyS' }), null);
});

test('the language follows from the name, then from the stored value, then from the draft', () => {
  assert.equal(languageOf('a.yml', '{}'), 'yaml');
  assert.equal(languageOf('a', '[1]', 'a: 1\nb: 2'), 'json');
  assert.equal(languageOf('a', '', '# Comment\r\nserver:\r\n  port: [1'), 'yaml');
  for (const text of ['[section]\na=1', '{{ name }}', 'Note: closed', 'http://a\nhttp://b', '[::1]:80', '[{Level}] {Message}', ''])
    assert.equal(languageOf('a', text), 'text', text);
});

test('new text replaces only what differs', () => {
  const replacements = [];
  for (const text of ['one 2 three', 'one two three', 'one two threee'])
    setText({ text: () => 'one two three', replace: each => replacements.push(each) }, text);
  assert.deepEqual(replacements, [{ from: 4, to: 7, insert: '2' }, { from: 13, to: 13, insert: 'e' }]);
});

test('a preview does not end within a letter', () => {
  assert.equal(show(headOf(encode('a🦦b'), 4)), 'a');
});

test('a short line has the first change, and tells of later ones', () => {
  const same = { kind: 'Same', text: 'x'.repeat(100) };
  const changed = { kind: 'Changed', text: 'pink' };
  const textOf = parts => abridge(parts).map(part => part.text).join('');
  assert.match(textOf([same, changed, same]), /^…x{20}pinkx{20}…$/);
  assert.match(textOf([changed, same, changed]), /^pinkx{20}… and more changes$/);
});

test('a title counts deletions apart', () => {
  const value = encode('');
  assert.equal(describeChanges([{ after: value }, { before: value }, { before: value }]), 'Create 1 key and delete 2 keys');
});
