import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import type { Json } from './cluster.ts';
import { Process, site, until } from './processes.ts';

export const python = `${site}/venv/bin/python`;

const commands = { node: ['node', 'node.ts'], threads: [python, 'threads.py'], tasks: [python, 'tasks.py'] };

export type Language = keyof typeof commands;
export const languages = Object.keys(commands) as Language[];

/**
 * A program in `drivers`, with one client. It reads lines `[id, command, ...arguments]` and runs them concurrently. It prints
 * `{id, result}` or `{id, error}` for each, and `{event, value}` for what happens in the background.
 */
export class Driver implements AsyncDisposable {
  readonly process: Process;
  readonly #language: Language;
  readonly #messages: Json[] = [];
  #lastId = 0;

  constructor(language: Language, variables: Record<string, string>) {
    this.#language = language;
    this.process = new Process(commands[language], variables);
    createInterface({ input: this.process.child.stdout }).on('line', line => this.#messages.push(JSON.parse(line)));
  }

  static async start(language: Language, variables: Record<string, string>): Promise<Driver> {
    const driver = new Driver(language, variables);
    await driver.call('connect');
    return driver;
  }

  /** Rejects with an error that has the `kind` and `code` of the client's. */
  async call(command: string, ...args: unknown[]): Promise<Json> {
    const id = ++this.#lastId;
    this.process.child.stdin.write(`${JSON.stringify([id, command, ...args])}\n`);
    const { result, error } = await this.until(() => this.#messages.find(message => message.id === id));
    if (error) throw Object.assign(new Error(), error, { message: `${this.#language}: ${command}: ${error.kind}: ${error.message}` });
    return result;
  }

  events(name: string): Json[] {
    return this.#messages.filter(message => message.event === name).map(message => message.value);
  }

  /** Waits until this is the last event of its name. */
  async sees(name: string, value: unknown): Promise<void> {
    await this.until(() => isDeepStrictEqual(this.events(name).at(-1), value), `${name} ${JSON.stringify(value)}`);
  }

  async reports(code: string): Promise<void> {
    await this.until(() => this.events('error').some(error => error.code === code), code);
  }

  until<T>(condition: () => T | Promise<T>, expected = ''): Promise<NonNullable<T>> {
    return until(condition, () => `${this.#language} ${expected}:\n${this.process.output.slice(-4000)}`);
  }

  /** The program must end by itself, without a warning. */
  async end(): Promise<void> {
    this.process.child.stdin.end();
    await this.until(() => this.process.child.exitCode !== null);
    assert.deepEqual([await this.process.exited, this.process.errors], [0, '']);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}
