/** Responders are the doctors who are notified of a patient's urgent values and may acknowledge them. */
import { toHex } from '#crypto';
import {
  readFormerKeys,
  readGrant,
  readNotices,
  readPerson,
  readRecord,
  readRunningGrants,
  RULES,
  rulesAt,
  type Get,
  type Grant,
  type Notices,
} from './schema/index.ts';
import { peopleWith, type Moment } from './standing.ts';

/**
 * The active doctors whose standing lets them acknowledge, plus those with a running grant that they can
 * still open.
 */
export function respondersOf(get: Get, patient: Uint8Array, moment: Moment): Uint8Array[] {
  const checksKeys = rulesAt(get, moment.height + 1) >= RULES.oneModelOfCare;
  const delegates = readRunningGrants(get, patient, moment.timeMs)
    .flatMap(({ grant }) => readGrant(get, grant) ?? [])
    .filter((grant) => !(checksKeys && isForFormerKeys(get, grant)))
    .map(({ delegate }) => delegate);
  const doctors = [...peopleWith(get, patient, 'acknowledge', moment), ...delegates].filter((id) => {
    const person = readPerson(get, id);
    return person?.role === 'doctor' && person.status === 'active';
  });
  return [...new Map(doctors.map((id) => [toHex(id), id])).values()];
}

/**
 * Whether the delegate's keys have changed since the grant was made. If so, the delegate can no longer open
 * it.
 */
export const isForFormerKeys = (
  get: Get,
  { delegate, height }: Pick<Grant, 'delegate' | 'height'>,
): boolean => (readFormerKeys(get, delegate).at(-1)?.untilHeight ?? 0) > height;

/**
 * The patient's notices, excluding those about erased records. Reads the entry of each record with an open
 * notice.
 */
export function standingNotices(get: Get, patient: Uint8Array): Notices {
  const { isOn, open, mailed } = readNotices(get, patient);
  const standing = open.filter(({ record }) => readRecord(get, record)?.erasedHeight === null);
  return { isOn, open: standing, mailed: standing.length === 0 ? [] : mailed };
}
