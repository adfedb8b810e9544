import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { exportAuditLog } from '../../../../dashboard/app/worker/patient/audit-log.ts';
import { runExportIn } from '../../cli/run-export.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { fhirUploadRecord, openFhirFixture } from './router-fixture.ts';
import { person } from './ward.ts';

it("names a disclosure's recipient in the patient's CSV and in her export", async () => {
  const { maria, patient, call, router, network } = await openFhirFixture([
    fhirUploadRecord(person('Maria')),
  ]);
  const folder = mkdtempSync(join(tmpdir(), 'phr-recipients-'));
  onTestFinished(() => router.close().finally(() => rmSync(folder, { recursive: true })));
  const user = { id: 'u', issuer: 'https://idp.test', subject: '=1+1', name: 'Haddad, Nadia' };
  await call('GET', `Patient/${patient}`, { principal: { client: 'ward-app', user, purpose: 'TREAT' } });

  const { bytes } = await exportAuditLog(fakeWorkerContext(maria), { format: 'csv' });
  const [head, ...rows] = Buffer.from(bytes).toString().trim().split('\r\n');
  expect(head).toMatch(/,records,user,userId,client,purpose$/);
  expect(rows.filter((row) => !row.endsWith(',,,,'))).toEqual([
    expect.stringMatching(/access\.report.*,"Haddad, Nadia",'=1\+1,ward-app,TREAT$/),
  ]);

  const parts: Uint8Array[] = [];
  await runExportIn(folder, {
    client: maria,
    format: 'everything',
    patient: maria.keys.id,
    months: ['all'],
    timeMs: network.timeMs,
    options: {},
    write: (part) => void parts.push(part),
  });
  expect(Buffer.concat(parts).toString()).toMatch(/TREAT.*Haddad, Nadia.*ward-app/);
});
