import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { CookieJar } from '../../../../support/openid.ts';
import { until } from '../../../../until.ts';
import { openHospital, type Hospital } from '../hospital.ts';
import { result } from '../ward.ts';
import { SERVER_TOKEN, startSmartServer, systemClient, type SmartServer } from './smart-fixture.ts';

let hospital: Hospital;
let server: Awaited<ReturnType<Hospital['start']>>;
let smart: SmartServer;
let ann: string;

beforeAll(async () => {
  hospital = await openHospital();
  ann = (await hospital.admit('Ann')).reference;
  await hospital.admit('Ben');
  const [ward, practice] = [[toHex(hospital.ward)], [toHex(hospital.practice)]];
  server = await hospital.start();
  smart = await startSmartServer(server.router, {
    access: [
      { group: 'ward', teams: ward, purpose: 'TREAT' },
      { group: 'practice', teams: practice, scope: 'user/*.cruds' },
    ],
    clients: [
      systemClient('ward-board', { teams: ward }),
      systemClient('practice-board', { teams: practice }),
    ],
  });
});
afterAll(() => smart.stop());

describe("staff at an institution's server", () => {
  it('staff and system clients see only the patients of their own teams', async () => {
    for (const [team, status] of Object.entries({ ward: 200, practice: 404 })) {
      expect(await smart.status(await smart.approve(await smart.signIn(team, team), 'user/*.rs'), ann)).toBe(
        status,
      );
      expect(await smart.status(await smart.systemToken(`${team}-board`), ann)).toBe(status);
    }
  });

  it('staff cannot use their rights on one ward to write records on another ward', async () => {
    const browser = await smart.signIn('both', 'ward', 'practice');
    expect(await smart.status(await smart.approve(browser, 'user/*.rs'), ann)).toBe(200);
    const write = async (token: string) =>
      (
        await smart.call(token, 'Observation', {
          method: 'POST',
          body: JSON.stringify(result(ann, 'Weight')),
        })
      ).status;
    expect(await write((await smart.approve(browser, 'user/*.cruds')).access_token)).toBe(422);
    expect(await write(SERVER_TOKEN)).toBe(201);
  });

  it('the patient picker requires a search instead of listing every patient, even without a provider', async () => {
    const plain = await startSmartServer((await hospital.start()).router, {});
    onTestFinished(plain.stop);
    const send = (fields: object, page = '') =>
      new CookieJar().fetch(plain.authorizeUrl('patient/*.rs'), {
        ...fields,
        approval: /name="approval" value="([^"]+)"/.exec(page)?.[1] ?? '',
      });
    const empty = await (await send({ token: SERVER_TOKEN })).text();
    const found = await (await send({ search: 'Ann' }, empty)).text();
    expect([empty, found].map((page) => page.match(/LIND, \w+/g))).toEqual([null, ['LIND, Ann']]);
    const approved = await send({ patient: ann.replace('Patient/', '') }, found);
    expect(await plain.status(await plain.redeem(approved), ann)).toBe(200);
  });

  it('an export is attributed to the staff member who requested it, and stops working when that user is locked out', async () => {
    const held = await smart.approve(await smart.signIn('ana', 'ward'), 'user/*.rs');
    const report = vi.spyOn(server.repository.account, 'report').mockImplementationOnce(async () => {
      smart.provider.disable('ana');
      vi.setSystemTime(Date.now() + 60_000);
      await smart.status(held);
      vi.useRealTimers();
    });
    onTestFinished(() => report.mockRestore());
    const headers = { authorization: `Bearer ${held.access_token}`, prefer: 'respond-async' };
    const job = (await fetch(`${smart.base}/$export`, { headers })).headers.get('content-location')!;
    await until(async () =>
      expect(await (await smart.call(SERVER_TOKEN, job.replace(`${smart.base}/`, ''))).text()).toContain(
        'the access that started this export has ended',
      ),
    );
    expect(report.mock.calls.map((call) => call[3].access.principal)).toMatchObject([
      { user: { subject: 'ana' }, client: 'chart', purpose: 'TREAT' },
    ]);
  });
});
