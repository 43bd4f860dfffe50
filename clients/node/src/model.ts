import { refuseUnknown } from './config.ts';

export type Value = string | Uint8Array;

/** A key with its value. */
export interface Entry {
  readonly key: string;
  /** The value as text. Reading it throws a TypeError if it is not UTF-8. */
  readonly value: string;
  readonly bytes: Uint8Array;
  /** The revision that last wrote the key. */
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
}

export interface Change {
  readonly key: string;
  /** Null if the key was deleted. */
  readonly entry: Entry | null;
}

/** The changes of one revision, or with `reset` all present keys. */
export interface Batch {
  readonly revision: number;
  /** The watch begins, or had to begin again. Replace all that you know with these keys. */
  readonly reset: boolean;
  readonly changes: readonly Change[];
}

/** A condition on one field of a key. A missing key has 0 for every number. */
export type Compare = { key: string; is?: '=' | '!=' | '<' | '>' }
  & ({ value: Value } | { revision: number } | { createRevision: number } | { version: number });

type Keys = { key: string } | { prefix: string };

export type Operation = { put: { key: string; value: Value } } | { get: Keys } | { delete: Keys };

export interface Transaction {
  compare?: readonly Compare[];
  then?: readonly Operation[];
  else?: readonly Operation[];
}

export interface OperationResult {
  /** What a `get` has found. */
  readonly entries: readonly Entry[];
  /** How many keys a `delete` has removed. */
  readonly deleted: number;
}

export interface TransactionResult {
  readonly succeeded: boolean;
  readonly revision: number;
  readonly results: readonly OperationResult[];
}

/** @internal */
export interface KeyJson {
  key?: string;
  key_base64?: string;
  value?: string;
  value_base64?: string;
  revision: number;
  create_revision: number;
  version: number;
}

/** @internal */
export interface TransactionJson {
  succeeded: boolean;
  revision: number;
  results: { get?: { keys: KeyJson[] }; delete?: { deleted: number } }[];
}

/** @internal */
export class StoredEntry implements Entry {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly #base64: string | undefined;

  constructor(kv: KeyJson) {
    this.key = decodeKey(kv);
    this.value = kv.value ?? '';
    this.revision = kv.revision;
    this.createRevision = kv.create_revision;
    this.version = kv.version;
    this.#base64 = kv.value_base64;
    if (this.#base64 !== undefined) {
      const get = () => { throw new TypeError(`The value of ${this.key} is not UTF-8. Read its bytes.`); };
      Object.defineProperty(this, 'value', { get, enumerable: false });
    }
  }

  get bytes(): Uint8Array {
    return this.#base64 === undefined ? Buffer.from(this.value) : Buffer.from(this.#base64, 'base64');
  }
}

/** @internal */
export function decodeKey(kv: KeyJson): string {
  return kv.key ?? Buffer.from(kv.key_base64 ?? '', 'base64').toString();
}

/** @internal */
export function encodeValue(value: Value): object {
  if (typeof value === 'string') return { value };
  if (value instanceof Uint8Array) return { value_base64: value.toBase64() };
  throw new TypeError(`A value must be a string or a Uint8Array, not ${typeof value}.`);
}

/** @internal The node refuses the fields that it does not know. */
export function encodeTransaction(transaction: Transaction): object {
  refuseUnknown(transaction, 'compare', 'then', 'else');
  const { compare = [], then = [], else: otherwise = [] } = transaction;
  return { compare: compare.map(encodeCompare), then: then.map(encodeOperation), else: otherwise.map(encodeOperation) };
}

/** @internal */
export function decodeTransaction({ succeeded, revision, results }: TransactionJson): TransactionResult {
  return {
    succeeded,
    revision,
    results: results.map(each => ({ entries: each.get?.keys.map(kv => new StoredEntry(kv)) ?? [], deleted: each.delete?.deleted ?? 0 })),
  };
}

function encodeCompare(compare: Compare): object {
  const { value, createRevision, ...rest } = compare as Compare & { value?: Value; createRevision?: number };
  return { create_revision: createRevision, ...rest, ...value === undefined ? {} : encodeValue(value) };
}

function encodeOperation(operation: Operation): object {
  if ('put' in operation) return { ...operation, put: { ...operation.put, value: undefined, ...encodeValue(operation.put.value) } };
  if ('get' in operation) return { ...operation, get: { limit: 0, ...operation.get } };
  if ('delete' in operation && !('key' in operation.delete ? operation.delete.key : operation.delete.prefix))
    throw new TypeError('A deletion needs a key or a prefix that is not empty.');
  return operation;
}
