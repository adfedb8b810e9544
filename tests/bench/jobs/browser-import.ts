/** Measures an import through the real dashboard in Chromium, from "Start import" to "Import complete". */
import type { PhrClient, UploadRecord } from 'phr-mesh';
import { launchChromium } from '../../e2e/dashboard/support/chromium.ts';
import { navigateInApp } from '../../e2e/dashboard/support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, signInToHome } from '../../e2e/dashboard/support/journey-steps.ts';
import { uiText } from '../../e2e/dashboard/support/ui-text.ts';
import { startRelays } from './delay-relay.ts';
import type { MeshNetwork } from './mesh-network.ts';
import type { Measure } from './meter.ts';

const ACCOUNT = 'importer';
const IMPORT_MS_MAX = 600_000;

export async function importInBrowser(
  { plan, rttMs }: MeshNetwork,
  patient: PhrClient,
  records: readonly UploadRecord[],
  measure: Measure,
): Promise<void> {
  const [north] = plan.nodes;
  if (north === undefined) throw new Error('the network has no node');
  await patient.account.addPassphrase({ name: ACCOUNT, passphrase: JOURNEY_PASSPHRASE });
  await using cleanup = new AsyncDisposableStack();
  const port = north.apiPort + (rttMs > 0 ? 2 : 0);
  if (rttMs > 0) cleanup.use(await startRelays([[port, north.apiPort]], rttMs));
  const browser = cleanup.use(await launchChromium({ resolve: `MAP north.localhost 127.0.0.1:${port}` }));
  const page = await browser.newPage({ baseURL: north.dashboardUrl, locale: 'en-GB' });
  await signInToHome(page, ACCOUNT, 'patient');
  await navigateInApp(page, '/patient/records?form=import');
  const entries = records.map(({ resource }) => `{"resource":${new TextDecoder().decode(resource)}}`);
  const buffer = Buffer.from(`{"resourceType":"Bundle","type":"collection","entry":[${entries.join()}]}`);
  await page.locator('#import').setInputFiles({ name: 'history.json', mimeType: 'application/json', buffer });
  const start = page.getByRole('button', { name: uiText('patient.import.start') });
  await start.waitFor();
  await measure('import-pages', records.length, async () => {
    await start.click();
    await page.waitForFunction(
      (text) => document.body.textContent.includes(text),
      uiText('patient.import.done'),
      { polling: 100, timeout: IMPORT_MS_MAX },
    );
  });
  const imported = (await page.locator('.summary dd').first().innerText()).replaceAll(',', '');
  if (Number(imported) !== records.length)
    throw new Error(`the page imported ${imported} of ${records.length} records`);
}
