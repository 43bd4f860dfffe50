/** The base of all errors of this package. */
export class LutraError extends Error {
  readonly code: string;

  constructor(message: string, code: string, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
    this.code = code;
  }
}

/** The request was refused, and nothing was changed. `code` is that of the REST API, such as `denied`. */
export class Refused extends LutraError {
  readonly status: number;

  constructor(message: string, code: string, status = 0) {
    super(message, code);
    this.status = status;
  }
}

/** The key did not have the revision that the write required. */
export class Conflict extends Refused {}

/** No node could serve the request within the timeout, and nothing was changed. */
export class Unavailable extends LutraError {
  constructor(message: string, options?: ErrorOptions) {
    super(message, 'unavailable', options);
  }
}

/** The write may have been applied, or may still be. */
export class UnknownOutcome extends LutraError {
  constructor(message: string, options?: ErrorOptions) {
    super(message, 'outcome_unknown', options);
  }
}

/** Somebody else held the lock at the end of the wait. */
export class LockBusy extends LutraError {
  constructor(message: string) {
    super(message, 'lock_busy');
  }
}

/** The lock is no longer held, or is about to expire. */
export class LockLost extends LutraError {
  constructor(message: string, options?: ErrorOptions) {
    super(message, 'lock_lost', options);
  }
}

/** The client was closed. */
export class Closed extends LutraError {
  constructor() {
    super('The client is closed.', 'closed');
  }
}

/** @internal */
export function hasCode(error: unknown, code: string): boolean {
  return error instanceof LutraError && error.code === code;
}

/** @internal */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown), { cause: thrown });
}

/** @internal The present error of some work in the background. An error that lasts is reported once. */
export class Reporter {
  error: Error | undefined;
  readonly #onError: ((error: Error) => void) | undefined;

  constructor(onError: ((error: Error) => void) | undefined) {
    this.#onError = onError;
  }

  clear(): void {
    this.error = undefined;
  }

  report(thrown: unknown, consequence?: string): void {
    const previous = this.error;
    const error = this.error = asError(thrown);
    if (previous instanceof LutraError && hasCode(error, previous.code)) return;
    // An exception of the handler is uncaught, as that of an event listener is, and leaves the work alone.
    if (this.#onError) queueMicrotask(() => this.#onError?.(error));
    else console.error(`Lutra: ${error.message}${consequence ? `; ${consequence}` : ''}`);
  }
}
