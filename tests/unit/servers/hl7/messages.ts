/** Builds synthetic HL7 v2 messages. */
export type Fields = Record<number, string>;

export function segment(name: string, fields: Fields): string {
  const length = Math.max(...Object.keys(fields).map(Number));
  const values = Array.from({ length }, (_, i) => fields[i + 1] ?? '');
  return [name, ...values.slice(name === 'MSH' ? 1 : 0)].join('|');
}

export const hl7Time = (timeMs: number): string =>
  new Date(timeMs).toISOString().replaceAll(/\D/g, '').slice(0, 14);
/** A time on 3 February 2026. */
export const hour = (n: number): string => hl7Time(Date.UTC(2026, 1, 3, n));

export const msh = (fields: Fields = {}): string =>
  segment('MSH', {
    2: '^~\\&',
    3: 'LAB',
    4: 'EAST',
    7: hour(9),
    9: 'ORU^R01',
    10: '1',
    11: 'P',
    12: '2.5.1',
    ...fields,
  });
/** The patient's number is her given name. */
export const pid = (given = 'Ann', fields: Fields = {}): string =>
  segment('PID', { 3: `${given}^^^EAST^MR`, 5: `Lind^${given}`, 7: '20200202', ...fields });
export const obr = (fields: Fields = {}): string =>
  segment('OBR', { 3: 'A1', 4: 'LYT^Electrolytes', 7: hour(8), ...fields });
export const obx = (fields: Fields = {}): string =>
  segment('OBX', { 2: 'NM', 3: '2823-3^Potassium^LN', 5: '4.1', 6: 'mmol/L', 11: 'F', ...fields });

export const message = (...segments: string[]): string => segments.join('\r');

/** A potassium result that was issued and sent at this hour. */
export const potassium = (
  at: number,
  status: string,
  value: string,
  order: Fields = {},
  patient = pid(),
): string =>
  message(
    msh({ 7: hour(at), 10: `R${at}` }),
    patient,
    obr({ 22: hour(at), ...order }),
    obx({ 5: value, 11: status }),
  );

export const adt = (at: number, event: string, patient = pid(), ...more: string[]): string =>
  message(
    msh({ 7: hour(at), 9: `ADT^${event}`, 10: `A${at}` }),
    patient,
    segment('PV1', { 2: 'I', 19: 'V1' }),
    ...more,
  );
