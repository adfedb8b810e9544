/** Keeps the text and a picture of every open page when a test fails, among the run's temporary files. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach } from 'vitest';
import { openBrowsers } from '../dashboard/support/open-browsers.ts';

const BRIEFLY = { timeout: 5_000 };

afterEach(async ({ task }) => {
  const pages = [...openBrowsers].flatMap((one) => one.contexts()).flatMap((context) => context.pages());
  if (task.result?.state !== 'fail' || pages.length === 0) return;
  const folder = mkdtempSync(join(tmpdir(), 'pages-'));
  await Promise.allSettled(
    pages.map(async (page, i) => {
      const text = await page.locator('body').innerText(BRIEFLY);
      writeFileSync(join(folder, `${i}.txt`), `${task.name}\n${page.url()}\n\n${text}\n`);
      await page.screenshot({ path: join(folder, `${i}.png`), fullPage: true, ...BRIEFLY });
    }),
  );
  process.stdout.write(`The open pages are kept in ${folder}\n`);
});
