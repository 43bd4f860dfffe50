import { abortable, NodeFailure } from './endpoint.ts';
import { hasCode, Refused, Unavailable, type Reporter } from './errors.ts';
import { decodeKey, StoredEntry, type Batch, type KeyJson } from './model.ts';
import { backoff, parameter, sleep, type Transport } from './transport.ts';

// A node reports progress every second, so one that is silent for this long is taken for frozen.
const silenceMillis = 3000;

interface Message {
  revision: number;
  initial?: boolean;
  events: { type: 'put' | 'delete'; kv: KeyJson }[];
}

interface Plan {
  exact?: boolean;
  after?: number;
  /** An outage at the start is an error. */
  mustStart?: boolean;
  outages: Reporter;
  signal: AbortSignal;
}

/** Yields every change once. It outlasts outages, and ends with a refusal or the signal's reason. */
export async function* watch(transport: Transport, key: string, { exact, after, mustStart, outages, signal }: Plan): AsyncGenerator<Batch> {
  const keys = parameter(exact ? 'key' : 'prefix', key);
  const probe = `/keys?count_only&${parameter('key', key || '\0')}`;
  let failures = 0;
  while (true) {
    try {
      // The read finds a node with a majority, and renews the login.
      signal.throwIfAborted();
      const { revision } = await abortable(transport.read<{ revision: number }>(probe), signal);
      mustStart = false;
      if (after !== undefined && revision < after) after = undefined; // The cluster was restored from a backup.
      const path = `/watch?${keys}&${after === undefined ? 'initial' : `revision=${after + 1}`}&progress_seconds=1`;
      for await (const message of transport.stream<Message>(path, silenceMillis * Math.min(1 + failures, 10), signal)) {
        signal.throwIfAborted();
        failures = 0;
        outages.clear();
        after = Math.max(after ?? 0, message.revision);
        const changes = message.events.map(({ type, kv }) => ({ key: decodeKey(kv), entry: type === 'put' ? new StoredEntry(kv) : null }));
        if (message.initial || changes.length > 0) yield { revision: message.revision, reset: message.initial ?? false, changes };
      }
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof Unavailable && !mustStart) {
        outages.report(error, `the watch of ${key} keeps trying`);
        continue;
      }
      if (error instanceof NodeFailure) {
        if (failures >= transport.config.endpoints.length)
          outages.report(new Unavailable(`The watch of ${key} keeps failing. ${error.message}`));
      } else if (hasCode(error, 'compacted')) {
        after = undefined;
      } else if (!(error instanceof Refused) || error.status !== 401 || error.code === 'login_failed' || failures > 0) {
        throw error;
      }
    }
    await sleep(backoff(failures++), signal);
  }
}

/** Resolves when the key, which existed at that revision, has been deleted. */
export async function untilDeleted(transport: Transport, key: string, after: number, outages: Reporter, signal: AbortSignal) {
  for await (const { changes } of watch(transport, key, { exact: true, after, outages, signal })) {
    if (changes.length === 0 || changes.some(({ entry }) => entry === null || entry.createRevision > after)) return;
  }
}
