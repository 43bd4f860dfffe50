// Names, numbers, sizes and times as people read them.

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

export const nameOf = member => member.name || member.peer_address;

/** @param {unknown} fault */
export const messageOf = fault => fault instanceof Error ? fault.message : String(fault);

export const count = number => whole.format(number);

/** A number with its noun: "1 key", "2 keys". */
export const counted = (number, noun, plural = `${noun}s`) => `${count(number)} ${number === 1 ? noun : plural}`;

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  while (bytes >= 1024 && unit < units.length - 1) {
    bytes /= 1024;
    unit++;
  }
  return `${short.format(bytes)} ${units[unit]}`;
}

export const percent = (part, total) => `${count(Math.min(100, 100 * part / (total || 1)))} %`;

export const rate = number => number >= 1000 ? count(number) : short.format(number < 0.05 ? 0 : number);

export function milliseconds(value) {
  if (value === null || value === undefined)
    return '–';
  return value >= 1000 ? `${short.format(value / 1000)} s` : `${short.format(value)} ms`;
}

export function duration(seconds) {
  if (seconds < 60)
    return `${Math.max(0, Math.floor(seconds))} s`;
  if (seconds < 3600)
    return `${Math.floor(seconds / 60)} min ${Math.floor(seconds % 60)} s`;
  if (seconds < 86400)
    return `${Math.floor(seconds / 3600)} h ${Math.floor(seconds % 3600 / 60)} min`;
  return `${Math.floor(seconds / 86400)} d ${Math.floor(seconds % 86400 / 3600)} h`;
}

export const clock = milliseconds => new Date(milliseconds).toLocaleTimeString([], { hour: '2-digit', minute: '2-digit', second: '2-digit' });

/** Local time, in a form that the command line accepts. */
export function dateAndTime(time) {
  const moment = new Date(time);
  return new Date(moment - moment.getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace('T', ' ');
}

/** RFC 3339 for the end of the second in a date-and-time field; null if it is empty. Throws for a time that a change of the clocks skips or repeats. */
export function parseLocalTime(text) {
  if (!text)
    return null;
  const [time, wall] = [new Date(text).getTime(), new Date(`${text}Z`).getTime()];
  const offsetAt = moment => new Date(moment).getTimezoneOffset() * 60_000;
  const offsets = new Set([offsetAt(time - 86_400_000), offsetAt(time + 86_400_000)]);
  const matches = [...offsets].filter(offset => offsetAt(wall + offset) === offset);
  if (matches.length !== 1)
    throw new Error(`${text.replace('T', ' ')} ${matches.length > 1 ? 'occurred twice' : 'does not exist'} in your time zone. Choose another time, or use the command line with a UTC offset.`);
  return new Date(time + 999).toISOString();
}
