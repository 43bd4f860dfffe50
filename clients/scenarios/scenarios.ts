// The scenarios of both clients, which `clients/test` starts. Each runs for all drivers at once, on one cluster.

import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, nodes, type Json } from './cluster.ts';
import { Driver, languages, python, type Language } from './driver.ts';
import { Process, program, site, until } from './processes.ts';
import { Proxy } from './proxy.ts';

const cluster = new Cluster();
before(() => cluster.create());
after(() => cluster.stop());

const hex = (text: string) => Buffer.from(text).toString('hex');
const range = (length: number) => Array.from({ length }, (_, index) => index + 1);
const sorted = (numbers: number[]) => numbers.toSorted((a, b) => a - b);
const start = (language: Language, more: Record<string, string> = {}) => Driver.start(language, { ...cluster.variables(), ...more });

let prefixes = 0;

/** Runs the steps for every driver, each with a prefix of its own, and lets all finish. */
async function each(steps: (language: Language, prefix: string) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(languages.map(language => steps(language, `app/${++prefixes}/`)));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

/** A client whose network can fail. */
async function linked(language: Language, more: Record<string, string> = {}) {
  const proxies = await Promise.all(nodes.map(node => Proxy.start(cluster.host, cluster.port(node))));
  const driver = await start(language, { ...cluster.variables(proxies.map(proxy => proxy.port)), ...more });
  const swallow = (rule: Proxy['swallows']) => proxies.forEach(proxy => { proxy.swallows = rule; });
  const dispose = async () => {
    await driver[Symbol.asyncDispose]();
    proxies.forEach(proxy => proxy[Symbol.dispose]());
  };
  return { driver, swallow, [Symbol.asyncDispose]: dispose };
}

/** For a client with a short timeout, which a busy machine may exceed. */
function insist(driver: Driver, command: string, ...args: unknown[]): Promise<unknown> {
  return driver.until(() => driver.call(command, ...args).then(() => true, error => {
    assert.match(error.kind, /Unavailable|UnknownOutcome/);
    return false;
  }));
}

function queued(name: string, waiters: number): Promise<unknown> {
  return until(async () => (await cluster.call('GET', `/locks/${name}`)).waiters.length === waiters);
}

test('keys, listings, transactions and updates', () => each(async (language, prefix) => {
  await using driver = await start(language);
  const keys = ['a b+%2F?#', 'a/../b', 'a//b', 'z', 'ü🦦'].map(name => prefix + name);
  for (const key of keys) await driver.call('put', key, hex(key));
  for (const key of keys) assert.equal(await driver.call('text', key), key);
  assert.deepEqual(await driver.call('list', prefix), keys);
  assert.equal(await driver.call('deletePrefix', prefix), keys.length);
  assert.equal(await driver.call('get', keys[0]), null);

  const [a, b] = [`${prefix}a`, `${prefix}b`];
  const revision = await driver.call('put', a, '00ff', null, 0);
  assert.equal(await driver.call('get', a), '00ff');
  await assert.rejects(driver.call('text', a), { kind: /TypeError|UnicodeDecodeError/ });
  await assert.rejects(driver.call('put', a, '', null, 0), { kind: 'Conflict' });
  await driver.call('put', a, hex('x'), null, revision);
  await assert.rejects(driver.call('put', a, '', null, revision), { kind: 'Conflict' });
  assert.deepEqual(await driver.call('move', a, b, 'x'), [true, 1, []]);
  assert.deepEqual(await driver.call('move', a, b, 'x'), [false, 0, ['x']]);
  assert.deepEqual([await driver.call('delete', b), await driver.call('delete', b)], [true, false]);

  await driver.call('put', a, '', 600);
  assert.equal(await driver.call('text', a), '');
  assert.deepEqual(sorted(await driver.call('increment', a, 12)), range(12));
  assert.notEqual((await cluster.get(a)).lease, 0);
  await driver.end();
}));

test('a refusal is an error', () => each(async (language, prefix) => {
  await using driver = await start(language);
  for (const [command, args] of Object.entries({ put: [''], settings: [], instances: [], register: ['a', 30], lock: [30] }))
    await assert.rejects(driver.call(command, 'other', ...args), { kind: 'Refused', code: 'denied' });
  await driver.call('watch', 'other/');
  assert.equal((await driver.until(() => driver.events('ended')[0])).code, 'denied');
  await driver.end();

  await using stranger = await start(language, { LUTRA_USER: 'app:wrong' });
  await assert.rejects(stranger.call('lock', `${prefix}job`, 5), { kind: 'Refused', code: 'login_failed' });
  await using distrustful = await start(language, { LUTRA_CACERT: '' });
  await assert.rejects(distrustful.call('put', `${prefix}a`, ''), { kind: 'Refused', code: 'untrusted_certificate' });
}));

test('a write whose response is lost is applied once, or has an unknown outcome', () => each(async (language, prefix) => {
  await using link = await linked(language);
  await link.driver.call('get', `${prefix}a`);
  let losses = 1;
  link.swallow((_, isResponse) => isResponse && losses-- > 0);
  await link.driver.call('put', `${prefix}a`, '', null, 0);
  assert.ok(losses < 0);
  assert.equal((await cluster.get(`${prefix}a`)).version, 1);

  await using hasty = await linked(language, { LUTRA_TIMEOUT: '3s' });
  await insist(hasty.driver, 'get', `${prefix}b`);
  hasty.swallow((_, isResponse) => isResponse);
  await assert.rejects(hasty.driver.call('put', `${prefix}b`, ''), { kind: 'UnknownOutcome' });
  await until(() => cluster.get(`${prefix}b`));
}));

test('settings keep the last version that the parser accepted', () => each(async (language, prefix) => {
  await using driver = await start(language);
  await cluster.put(`${prefix}Db/Pool`, '1O');
  await assert.rejects(driver.call('settings', prefix), { kind: /SyntaxError|ValueError/ });
  await cluster.put(`${prefix}Db/Pool`, '10');
  await driver.call('settings', prefix);
  assert.deepEqual(await driver.call('view', prefix), [10, false]);

  // The good version is already replaced when the client hears of it.
  driver.process.signal('SIGSTOP');
  await cluster.put(`${prefix}Db/Pool`, '20');
  await cluster.put(`${prefix}Db/Pool`, '3O');
  driver.process.signal('SIGCONT');
  await driver.sees('pool', 20);
  assert.deepEqual(await driver.call('view', prefix), [20, true]);
  assert.equal(driver.events('error').filter(error => /SyntaxError|ValueError/.test(error.kind)).length, 1);

  await cluster.put(`${prefix}Db/Pool`, '30');
  await driver.sees('pool', 30);
  assert.deepEqual(await driver.call('view', prefix), [30, false]);
  await driver.end();
}));

test('a registration lasts while its program runs', () => each(async (language, prefix) => {
  await using observer = await start(language);
  await using first = await start(language);
  await using successor = await start(language);
  await observer.call('instances', prefix.slice(0, -1));
  await first.call('register', `${prefix}a`, 'old', 60);
  await first.call('register', `${prefix}b`, 'old', 600);
  await observer.sees('instances', { a: 'old', b: 'old' });
  await successor.call('register', `${prefix}a`, 'new', 3);
  await first.call('unregister', `${prefix}a`);
  await first.end();
  await observer.sees('instances', { a: 'new' });

  await cluster.call('DELETE', `/key/${prefix}a`);
  const { lease } = await until(() => cluster.get(`${prefix}a`));
  await cluster.call('DELETE', `/leases/${lease}`, undefined, 'lease_not_found');
  await until(() => cluster.get(`${prefix}a`));
  await observer.sees('instances', { a: 'new' });
  successor.process.signal('SIGKILL');
  await observer.sees('instances', {});
}));

test('the locks of all clients and of lutra lock exclude each other, in order', async () => {
  const name = 'app/shared';
  await cluster.put(`${name}/data`, 'no entry of the lock');
  const job = ['sh', '-c', 'echo "token $LUTRA_FENCING_TOKEN"; cat'];
  await using command = new Process([...program, 'lock', name, '--', ...job], cluster.variables());
  let token = Number((await command.prints(/token (\d+)\n/))[1]);
  await using stack = new AsyncDisposableStack();
  const waiters = [];
  for (const language of languages) {
    const driver = stack.use(await start(language));
    await assert.rejects(driver.call('lock', name, 30, waiters.length / 2), { kind: 'LockBusy' });
    waiters.push({ driver, turn: driver.call('lock', name, 30) });
    await queued(name, waiters.length);
  }

  command.child.stdin.end();
  for (const { driver, turn } of waiters) {
    const [next] = await turn;
    assert.ok(next > token);
    token = next;
    assert.equal((await cluster.call('GET', `/locks/${name}`)).holder.fencing_token, token);
    if (driver === waiters.at(-1)!.driver)
      assert.equal(await new Process([...program, 'lock', name, '--wait', '1s', '--', 'true'], cluster.variables()).exited, 75);
    assert.equal(await driver.call('guardedPut', name, `${name}/data`), true);
    assert.equal(await driver.call('unlock', name), true);
    await driver.end();
  }
  assert.equal((await cluster.call('GET', `/locks/${name}`)).holder, null);
});

test('a waiter that ends leaves the queue', () => each(async (language, prefix) => {
  const name = `${prefix}lock`;
  await using holder = await start(language);
  await holder.call('lock', name, 300);
  await using waiter = await start(language);
  waiter.call('lock', name, 300).catch(() => {});
  await queued(name, 1);
  await waiter.end();
  assert.deepEqual((await cluster.call('GET', `/locks/${name}`)).waiters, []);
}));

test('a holder under asyncio that exits releases its lock', async () => {
  await using holder = new Process([python, 'exits.py', 'app/exits/'], cluster.variables());
  assert.equal(await holder.exited, 0, holder.output);
  assert.deepEqual((await cluster.call('GET', '/keys?prefix=app/exits/')).keys, []);
});

test('a holder learns of a loss before the next one begins', () => each(async (language, prefix) => {
  const name = `${prefix}job`;
  await using holder = await linked(language);
  await using rival = await start(language);
  await holder.driver.call('lock', name, 10);
  const turn = rival.call('lock', name, 3600);
  await queued(name, 1);
  holder.swallow(() => true);
  const [, takenAt] = await turn;
  assert.ok(await holder.driver.until(() => holder.driver.events('lost')[0]) < takenAt);
  holder.swallow(() => false);
  assert.equal(await holder.driver.call('held', name), false);
  assert.equal(await holder.driver.call('guardedPut', name, `${prefix}data`), false);
  assert.equal(await holder.driver.call('unlock', name), false);

  // No renewal is due for minutes, so only a watch can notice this.
  await cluster.call('DELETE', `/key/${(await cluster.call('GET', `/locks/${name}`)).holder.key}`);
  await rival.until(() => rival.events('lost')[0]);
}));

test('a watch says when a compaction made it begin again', async () => {
  await using stack = new AsyncDisposableStack();
  const prefix = 'app/compacted/';
  const begin = await cluster.put(`${prefix}old`, '1');
  await cluster.put(`${prefix}kept`, '2');
  const links = await Promise.all(languages.map(async language => stack.use(await linked(language))));
  for (const { driver, swallow } of links) {
    await driver.call('watch', prefix, begin);
    await driver.sees('batch', [false, { [`${prefix}kept`]: '2' }]);
    swallow(() => true);
  }
  await cluster.call('DELETE', `/key/${prefix}old`);
  await cluster.put(`${prefix}kept`, '3');
  await cluster.call('POST', '/compact', { revision: await cluster.put(`${prefix}kept`, '4') }, 'compacted');
  for (const { swallow } of links) swallow(() => false);
  for (const { driver } of links) {
    await driver.sees('batch', [true, { [`${prefix}kept`]: '4' }]);
    assert.equal(driver.events('batch').length, 2);
  }
});

test('a changed password is reported everywhere', () => each(async (language, prefix) => {
  await cluster.addUser(language, 'first');
  await cluster.put(`${prefix}s/Db/Pool`, '1');
  await using driver = await start(language, { LUTRA_USER: `${language}:first` });
  await driver.call('settings', `${prefix}s/`);
  await driver.call('watch', `${prefix}w/`);
  await driver.sees('batch', [true, {}]);
  await driver.call('lock', `${prefix}job`, 30);

  await cluster.call('PUT', `/users/${language}/password`, { password: 'second' });
  assert.equal((await driver.until(() => driver.events('ended')[0])).code, 'login_failed');
  await assert.rejects(driver.call('put', `${prefix}a`, ''), { kind: 'Refused', code: 'login_failed' });
  await driver.reports('login_failed');
  await driver.until(() => driver.events('lost')[0]);
  await driver.until(async () => (await driver.call('view', `${prefix}s/`))[1]);

  await cluster.call('PUT', `/users/${language}/password`, { password: 'first' });
  await cluster.put(`${prefix}s/Db/Pool`, '2');
  await driver.sees('pool', 2);
}));

test('a token is read again when it is refused', () => each(async (language, prefix) => {
  const file = `${site}/${language}.token`;
  const renew = (token: string) => {
    writeFileSync(`${file}.new`, `${token}\n`);
    renameSync(`${file}.new`, file);
  };
  await using byFile = await start(language, { LUTRA_USER: '', LUTRA_TOKEN_FILE: file });
  await using byCommand = await start(language, { LUTRA_USER: '', LUTRA_TOKEN_COMMAND: `cat '${file}'` });
  await assert.rejects(byFile.call('get', `${prefix}a`), { kind: 'Refused', code: 'no_token' });
  renew(cluster.token(-3600));
  for (const driver of [byFile, byCommand])
    await assert.rejects(driver.call('get', `${prefix}a`), { kind: 'Refused', code: 'invalid_token' });

  // A watch outlasts the token with which it began.
  const expiresAt = Date.now() + 7000;
  renew(cluster.token(5));
  await byFile.call('watch', prefix);
  await byFile.until(() => byFile.events('batch').length > 0 || Date.now() > expiresAt - 4000);
  renew(cluster.token(3600));
  await until(() => Date.now() > expiresAt);
  await byFile.sees('batch', [true, {}]);
  await byCommand.call('put', `${prefix}a`, hex('late'));
  await byFile.sees('batch', [false, { [`${prefix}a`]: 'late' }]);
  assert.equal(byFile.events('batch').length, 2);
}));

for (const fault of ['kill', 'freeze', 'cutOff'] as const) {
  test(`nothing is lost or repeated when the leader, which the clients use, fails: ${fault}`, async () => {
    await using stack = new AsyncDisposableStack();
    const [prefix, leader] = [`app/${fault}/`, await cluster.leader()];
    const variables = cluster.variables(nodes.map(node => cluster.port((leader + node) % 3)));
    const drivers = await Promise.all(languages.map(async language => {
      const driver = stack.use(await Driver.start(language, variables));
      await driver.call('watch', `${prefix}count`);
      await driver.sees('batch', [true, {}]);
      await driver.call('lock', `${prefix}${language}`, 60);
      return driver;
    }));
    const written: number[] = [];
    let goal = Infinity;
    const counting = Promise.all(drivers.map(async driver => {
      do written.push(...await driver.call('increment', `${prefix}count`, 2));
      while (written.length < goal);
    }));
    await Promise.race([counting, until(() => written.length >= 6)]);

    const repair = await cluster[fault](leader);
    try {
      goal = written.length + 20;
      await counting;
      assert.deepEqual(sorted(written), range(written.length));
      for (const [index, driver] of drivers.entries()) {
        await driver.sees('batch', [false, { [`${prefix}count`]: `${written.length}` }]);
        assert.deepEqual(driver.events('batch').slice(1).map(([, changes]) => Number(changes[`${prefix}count`])), range(written.length));
        assert.equal(await driver.call('unlock', `${prefix}${languages[index]}`), true);
      }
    } finally {
      await repair();
    }
  });
}

test('a service outlasts an outage that is longer than every timeout', async () => {
  await using stack = new AsyncDisposableStack();
  const prefix = 'app/outage/';
  await cluster.put(`${prefix}settings/Db/Pool`, '1');
  const drivers = await Promise.all(languages.map(async language => {
    const driver = stack.use(await start(language, { LUTRA_TIMEOUT: '3s' }));
    await insist(driver, 'settings', `${prefix}settings/`);
    await insist(driver, 'instances', `${prefix}web/`);
    await insist(driver, 'register', `${prefix}web/${language}`, 'up', 3);
    await driver.call('lock', `${prefix}${language}`, 5);
    return driver;
  }));

  const repair = await cluster.kill(...nodes);
  const turns = drivers.map(driver => driver.call('lock', `${prefix}later`, 30).then(() => driver.call('unlock', `${prefix}later`)));
  try {
    await Promise.all(drivers.map(async driver => {
      await driver.until(() => driver.events('lost')[0]);
      await assert.rejects(driver.call('put', `${prefix}never`, ''), { kind: 'Unavailable' });
      await driver.reports('unavailable');
      await driver.until(async () => (await driver.call('view', `${prefix}settings/`))[1]);
      assert.equal((await driver.call('view', `${prefix}settings/`))[0], 1);
    }));
  } finally {
    await repair();
  }

  await cluster.call('DELETE', `/keys?prefix=${prefix}web/`);
  await cluster.put(`${prefix}web/marker`, 'up');
  await cluster.put(`${prefix}settings/Db/Pool`, '2');
  assert.deepEqual(await Promise.all(turns), [true, true, true]);
  for (const driver of drivers) {
    await driver.sees('pool', 2);
    await driver.sees('instances', Object.fromEntries(['marker', ...languages].map(name => [name, 'up'])));
  }
  assert.equal(await cluster.get(`${prefix}never`), null);
});

test("gunicorn's forked workers follow the settings, and leave the registration to their parent", async () => {
  await cluster.put('app/forked/settings/Db/Pool', '1');
  const command = [python, '-m', 'gunicorn', '--preload', '--workers=2', '--bind=127.0.0.1:0', 'forked'];
  await using server = new Process(command, { ...cluster.variables(), HOME: site });
  const url = (await server.prints(/Listening at: (\S+)/))[1]!;
  const counts: number[] = [];
  const workersWith = async (pool: number) => {
    const pids = new Set<number>();
    await until(async () => {
      for (const reply of await Promise.all(range(4).map(async () => await (await fetch(url)).json() as Json))) {
        counts.push(reply.count);
        if (reply.pool === pool) pids.add(reply.pid);
      }
      return pids.size >= 2;
    }, () => server.output);
    return pids;
  };
  await workersWith(1);
  await cluster.put('app/forked/settings/Db/Pool', '2');
  const workers = await workersWith(2);

  for (const pid of workers) process.kill(pid, 'SIGTERM');
  await until(() => server.output.match(/Booting worker/g)?.length === 4, () => server.output);
  await cluster.put('app/forked/settings/Db/Pool', '3');
  await workersWith(3);
  assert.equal((await cluster.get('app/forked/instance')).version, 1);
  assert.deepEqual(sorted(counts), range(counts.length));

  server.child.kill('SIGTERM');
  assert.equal(await server.exited, 0);
  assert.equal(await cluster.get('app/forked/instance'), null);
  assert.doesNotMatch(server.output, /Traceback|Unclosed|destroyed/);
});

for (const [fence, file, runtime] of [['python', 'service.py', python], ['js', 'service.mjs', 'node']] as const) {
  test(`the manual's ${file} runs`, async () => {
    const page = readFileSync(`${import.meta.dirname}/../../docs/using/languages.md`, 'utf8');
    writeFileSync(`${site}/${file}`, new RegExp(`\`\`\`${fence}\n(.*?)\`\`\``, 's').exec(page)![1]!);
    await cluster.put('shop/Db/Pool', '10');
    await cluster.call('DELETE', '/keys?prefix=jobs/');
    await cluster.call('DELETE', '/keys?prefix=services/');
    await using service = new Process([runtime, file], { ...cluster.variables(), LUTRA_USER: 'root:root', PYTHONUNBUFFERED: '1' });
    await service.prints(/10 .*10\.0\.0\.7:8080/);
    await cluster.call('DELETE', '/keys?prefix=jobs/');
    await service.prints(/was taken away/);
    await cluster.put('shop/Db/Pool', '20');
    await service.prints(/20 .*10\.0\.0\.7:8080/);
  });
}
