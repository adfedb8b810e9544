/** The pages' calls, made as the people of a `World`. */
import { toHex } from '#crypto';
import { COMMON_HANDLERS } from '../../../../dashboard/app/worker/calls.ts';
import { loadAuditEntries } from '../../../../dashboard/app/worker/patient/audit-entries.ts';
import { ownChartAccess } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { staffCalls } from '../../../../dashboard/app/worker/staff-calls.ts';
import { CAST } from '../../../sim/lifetimes/cast.ts';
import type { World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from './helpers.ts';

const CALLS = { ...Object.fromEntries(COMMON_HANDLERS), ...staffCalls };

export function callsIn(current: () => World) {
  const idOf = async (name: string) => toHex(await current().id(name));

  /** Makes a page's call as this person. `office` is an administrator of the patient's institution, and `office1` of institution 1. */
  async function as(name: string, call: string, input?: object) {
    const office = /^office(\d?)$/.exec(name)?.[1];
    const home = office ? Number(office) : current().person('pat').home;
    const client = office === undefined ? await current().as(name) : current().administrator(home);
    return await CALLS[call](fakeWorkerContext(client, CAST[name]?.role ?? 'administrator'), input);
  }

  /** Those of the people whose page gets the text from this call. */
  async function whoSees(text: string, people: string, call: string, input?: object): Promise<string> {
    const sees = async (name: string) =>
      JSON.stringify(
        await as(name, call, name === 'pat' ? { ...input, patient: '' } : input).catch(() => ''),
      ).includes(text);
    const found = [];
    for (const name of people.split(' ')) if (await sees(name)) found.push(name);
    return found.join(' ');
  }

  const history = async () =>
    (await loadAuditEntries(ownChartAccess(fakeWorkerContext(await current().as('pat'))), 200)).rows;

  return { idOf, as, whoSees, history };
}
