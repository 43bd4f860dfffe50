// Signs in to a console with Chromium, and waits until its page of data shows a text. The browser verifies the certificate.
//
//   node sign-in.mjs CHROMIUM URL USER PASSWORD-FILE TEXT
//
// PLAYWRIGHT_CORE is the directory of that package.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const [executablePath, url, user, passwordFile, text] = process.argv.slice(2);
const { chromium } = createRequire(import.meta.url)(process.env.PLAYWRIGHT_CORE);

const browser = await chromium.launch({ executablePath, args: ['--no-proxy-server'] });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.goto(`${url}#data`);
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.getByLabel('Password', { exact: true }).fill(readFileSync(passwordFile, 'utf8').trim());
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByText(text, { exact: true }).waitFor();
} finally {
  await browser.close();
}
