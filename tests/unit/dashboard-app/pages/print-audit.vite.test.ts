import { describe, expect, it } from 'vitest';
import { doctorRoutes } from '../../../../dashboard/app/pages/doctor/routes.ts';
import { patientRoutes } from '../../../../dashboard/app/pages/patient/routes.ts';
import { printedRecord } from '../../../../dashboard/app/shell/print-audit.ts';

const [PATIENT, RECORD] = ['ab'.repeat(32), 'cd'.repeat(32)];

describe('printing a page', () => {
  it('is audited for the patient on every doctor or guardian page that shows a record', () => {
    const shown = [...doctorRoutes, ...patientRoutes]
      .map(({ path }) => path)
      .filter((path) => /\/(patients|wards)\/:patient/.test(path));
    expect(shown).toContain('/patient/wards/:patient');
    expect(shown.length).toBeGreaterThan(4);
    for (const path of shown.filter((each) => !each.endsWith('/node'))) {
      const real = path
        .replace(':patient', PATIENT)
        .replace(':share', 'new')
        .replace(':id', RECORD)
        .replace(':code', '8867-4');
      const records = path.includes('/records/:id') ? [RECORD] : [];
      expect([path, printedRecord(real)]).toEqual([path, { patient: PATIENT, records }]);
    }
  });

  it.each([
    ['what the nodes see', `/doctor/patients/${PATIENT}/records/${RECORD}/node`],
    ['the list of patients', '/doctor/patients'],
    ['somebody with an invalid id', '/doctor/patients/maria'],
    ['a longer id', `/doctor/patients/${PATIENT}00`],
    ['one’s own record', `/patient/records/${RECORD}`],
    ['a share, whose printed sheet says so', `/doctor/shared/${PATIENT}`],
    ['an entry of a share', `/doctor/shared/${PATIENT}/records/${RECORD}`],
    ['the network', '/network'],
  ])('is not audited when the page shows %s', (_, path) => {
    expect(printedRecord(path)).toBeUndefined();
  });
});
