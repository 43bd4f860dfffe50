import { readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { createSecureContext, type SecureContext } from 'node:tls';

/** An option that is left out comes from the command line's variable, such as LUTRA_CACERT. */
export interface Options {
  endpoints?: string | readonly string[];
  /** The path of a PEM file, like `cert` and `key`. */
  cacert?: string;
  cert?: string;
  key?: string;
  /** NAME:PASSWORD. */
  user?: string;
  tokenFile?: string;
  tokenCommand?: string;
  /** The seconds that a call may take with all its attempts. The default is 10. */
  timeout?: number;
  /** Gets the errors of work in the background, instead of `console.error`. */
  onError?: (error: Error) => void;
}

/** @internal */
export interface Config extends Pick<Options, 'user' | 'tokenFile' | 'tokenCommand' | 'onError'> {
  endpoints: URL[];
  timeout: number;
  tls: SecureContext | undefined;
}

const secondsOf: Record<string, number> = { ms: 0.001, s: 1, m: 60, h: 3600 };

/** @internal */
export function configure(options: Options): Config {
  refuseUnknown(options, 'endpoints', 'cacert', 'cert', 'key', 'user', 'tokenFile', 'tokenCommand', 'timeout', 'onError');
  const timeout = options.timeout ?? duration(variable('TIMEOUT') ?? '10');
  if (!(timeout >= 0.001 && timeout <= 86400)) throw new RangeError('The timeout must be from 1 ms to 24 hours, in seconds.');

  const { cacert = variable('CACERT'), cert = variable('CERT'), key = variable('KEY') } = options;
  if (!cert !== !key) throw new TypeError('cert (LUTRA_CERT) and key (LUTRA_KEY) must be given together.');

  // One option overrides all three variables.
  const { user, tokenFile, tokenCommand } = options.user || options.tokenFile || options.tokenCommand
    ? options
    : { user: variable('USER'), tokenFile: variable('TOKEN_FILE'), tokenCommand: variable('TOKEN_COMMAND') };
  if ([user, tokenFile, tokenCommand].filter(Boolean).length > 1)
    throw new TypeError('Specify either user (LUTRA_USER), tokenFile (LUTRA_TOKEN_FILE) or tokenCommand (LUTRA_TOKEN_COMMAND).');
  if (user && !user.includes(':')) throw new TypeError('user (LUTRA_USER) must be NAME:PASSWORD.');

  const list = options.endpoints ?? variable('ENDPOINTS') ?? 'localhost:2379';
  const addresses = (typeof list === 'string' ? list.split(',') : list).map(address => address.trim()).filter(Boolean);
  const endpoints = addresses.map(address => endpoint(address, cacert || cert ? 'https' : 'http'));
  if (endpoints.length === 0) throw new TypeError('The list of endpoints is empty.');

  const read = (path?: string) => path ? readFileSync(path) : undefined;
  const isSecure = endpoints.some(url => url.protocol === 'https:');
  const tls = isSecure ? createSecureContext({ ca: read(cacert), cert: read(cert), key: read(key) }) : undefined;
  return { endpoints, timeout, tls, user, tokenFile, tokenCommand, onError: options.onError };
}

/** @internal A misspelled option, such as a condition, must not be ignored. */
export function refuseUnknown(options: object, ...known: string[]): void {
  if (typeof options !== 'object') throw new TypeError(`Expected an object with any of: ${known.join(', ')}`);
  for (const name in options) if (!known.includes(name)) throw new TypeError(`Unknown option: ${name}`);
}

function variable(name: string): string | undefined {
  return process.env[`LUTRA_${name}`]?.replace(/[\r\n]+$/, '') || undefined;
}

function duration(text: string): number {
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text);
  if (!/^(\d+(\.\d+)?(ms|s|m|h))+$/.test(text)) throw new TypeError(`LUTRA_TIMEOUT is '${text}', but must be a duration such as 30s.`);
  return text.matchAll(/([\d.]+)(ms|s|m|h)/g).reduce((sum, [, number, unit]) => sum + Number(number) * secondsOf[unit!]!, 0);
}

function endpoint(address: string, scheme: string): URL {
  const url = URL.parse(address.includes('://') ? address : `${scheme}://${withHostAndPort(address)}`);
  if (url && ['http:', 'https:'].includes(url.protocol) && !(url.search || url.hash || url.username || url.password)) return url;
  // The address is not quoted, because it may contain a password.
  throw new TypeError('An endpoint must be host:port, or a URL with http or https and without a user.');
}

function withHostAndPort(address: string): string {
  if (isIPv6(address)) return `[${address}]:2379`;
  if (address.startsWith(':')) return `localhost${address}`;
  return /\/|:[^\]]*$/.test(address) ? address : `${address}:2379`;
}
