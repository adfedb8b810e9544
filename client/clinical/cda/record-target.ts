import { SaxesParser } from 'saxes';
import type { JsonObject } from '../resource.ts';
import { parseHl7Date } from './narrative.ts';

const ROLE = 'ClinicalDocument/recordTarget/patientRole';
const NAME = `${ROLE}/patient/name`;
const US_SSN = '2.16.840.1.113883.4.1';
const GENDERS: Readonly<Record<string, string>> = { F: 'female', M: 'male' };

/** The one patient in a CDA document's header, as a FHIR Patient with her legal name. */
export function cdaPatient(document: string): JsonObject | undefined {
  const parser = new SaxesParser();
  const path: string[] = [];
  const identifier: JsonObject[] = [];
  const telecom: JsonObject[] = [];
  const names: { use: string; given: string[]; family: string[] }[] = [];
  const details: Record<string, string | boolean | undefined> = {};
  let roles = 0;
  // The import itself reports a damaged document.
  parser.on('error', () => undefined);
  parser.on('opentag', ({ name, attributes }) => {
    path.push(name.slice(name.indexOf(':') + 1));
    const { root = '', extension, value = '', code = '', use = '' } = attributes;
    switch (path.join('/')) {
      case ROLE:
        roles += 1;
        return;
      case `${ROLE}/id`:
        if (extension && root !== US_SSN) identifier.push({ system: `urn:oid:${root}`, value: extension });
        return;
      case `${ROLE}/telecom`:
        if (value.startsWith('tel:')) telecom.push({ system: 'phone', value: value.slice(4).trim() });
        return;
      case NAME:
        names.push({ use, given: [], family: [] });
        return;
      case `${ROLE}/patient/birthTime`:
        details['birthDate'] = parseHl7Date(value.replace(/[+-]\d{4}$/, ''));
        return;
      case `${ROLE}/patient/administrativeGenderCode`:
        details['gender'] = GENDERS[code];
        return;
      case `${ROLE}/patient/deceasedInd`:
        details['deceasedBoolean'] = value === 'true';
        return;
    }
  });
  parser.on('text', (text) => {
    const part = path.at(-1);
    if ((part === 'given' || part === 'family') && path.join('/') === `${NAME}/${part}`)
      names.at(-1)?.[part].push(text.trim());
  });
  parser.on('closetag', () => void path.pop());
  parser.write(document).close();
  if (roles !== 1) return undefined;
  const { given = [], family = [] } = names.find(({ use }) => use === 'L') ?? names[0] ?? {};
  const name = [{ given, family: family.join(' ') }];
  return { resourceType: 'Patient', identifier, name, telecom, ...details };
}
