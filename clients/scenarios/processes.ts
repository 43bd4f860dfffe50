import assert from 'node:assert/strict';
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

/** The folder in which the packages are installed, and the command that runs lutra. */
export const [site = '', ...program] = process.argv.slice(2);

// Long enough for a busy machine. Only a scenario that fails waits for it.
export const patienceMillis = 90_000;

const running = new Set<Process>();
process.on('exit', () => running.forEach(each => each.signal('SIGKILL')));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

export class Process implements AsyncDisposable {
  readonly child: ChildProcessWithoutNullStreams;
  readonly exited: Promise<unknown>;
  /** Standard output and standard error. */
  output = '';
  errors = '';

  constructor([file, ...args]: string[], variables: Record<string, string> = {}) {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('LUTRA_'));
    this.child = spawn(file!, args, { cwd: site, env: { ...Object.fromEntries(inherited), ...variables }, detached: true });
    this.child.stdout.setEncoding('utf8').on('data', text => { this.output += text; });
    this.child.stderr.setEncoding('utf8').on('data', text => { this.output += text; this.errors += text; });
    running.add(this);
    this.exited = once(this.child, 'close').then(([code]) => code).finally(() => running.delete(this));
  }

  /** Signals its process group. */
  signal(name: NodeJS.Signals): void {
    try {
      if (running.has(this)) process.kill(-this.child.pid!, name);
    } catch {
      // It has just ended.
    }
  }

  prints(pattern: RegExp): Promise<RegExpExecArray> {
    return until(() => {
      const match = pattern.exec(this.output);
      assert.ok(match || running.has(this), `It has exited without printing ${pattern}:\n${this.output}`);
      return match;
    }, () => this.output);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal('SIGKILL');
    await this.exited;
  }
}

/** Returns the first truthy result. A timeout quotes the condition and the log. */
export async function until<T>(condition: () => T | Promise<T>, log = () => ''): Promise<NonNullable<T>> {
  for (const deadline = performance.now() + patienceMillis; performance.now() < deadline; await delay(25)) {
    const result = await condition();
    if (result) return result;
  }
  throw new Error(`Timed out: ${condition}\n${log()}`);
}
