/// <reference lib="esnext.disposable" preserve="true" />

export { Client } from './client.ts';
export type { LockOptions, PutOptions, WatchOptions } from './client.ts';
export type { Options } from './config.ts';
export { Closed, Conflict, LockBusy, LockLost, LutraError, Refused, Unavailable, UnknownOutcome } from './errors.ts';
export type { Lock } from './locks.ts';
export type { Batch, Change, Compare, Entry, Operation, OperationResult, Transaction, TransactionResult, Value } from './model.ts';
export type { Registration } from './registration.ts';
export type { Document, View } from './views.ts';
