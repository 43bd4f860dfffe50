import { getKey, listKeys, login, putKey, status, transact } from './generated';
import { client } from './generated/client.gen';

declare const process: { argv: string[] };

async function main(baseUrl: string, password: string) {
  const get = (key: string) => getKey({ path: { key } });
  client.setConfig({ baseUrl });
  console.log(`${(await get('app/a')).error?.status} without a token`);
  client.setConfig({ auth: (await login({ body: { name: 'root', password } })).data?.token });

  const keys = ['app/a', 'app/b c', 'app/mail/host'];
  for (const [index, key] of keys.entries()) await putKey({ path: { key }, body: { value: `${index + 1}` }, throwOnError: true });
  for (const key of keys) {
    const { data } = await get(key);
    console.log(`${data?.key}=${data?.value}`);
  }

  const body = {
    compare: [{ key: 'app/a', revision: (await get('app/a')).data?.revision }],
    then: [{ put: { key: 'app/a', value: '4' } }],
    else: [{ get: { key: 'app/a' } }],
  };
  for (let round = 0; round < 2; round++)
    console.log(`transaction: ${(await transact({ body, throwOnError: true })).data.succeeded ? 'succeeded' : 'failed'}`);

  console.log(`folder: ${(await listKeys({ query: { prefix: 'app/', delimiter: '/' } })).data?.folders?.[0].prefix}`);
  const { error } = await get('missing');
  console.log(`${error?.status} ${error?.title}`);
  console.log(`node: ${(await status()).data?.node_id}`);
}

void main(process.argv[2], process.argv[3]);
