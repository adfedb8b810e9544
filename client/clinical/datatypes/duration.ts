/** The longest time that a FHIR Duration can mean. */
import { DAY_MS } from '#base';
import { at, lookupOwn, unitOf } from '../resource.ts';
import { decimalOf } from './decimal.ts';

const UNIT_DAYS: Readonly<Record<string, number>> = { h: 1 / 24, d: 1, wk: 7, mo: 31, a: 366 };

export function lengthMs(value: unknown, unit: string | undefined): number | undefined {
  const name = (unit ?? '').toLowerCase().replace(/^(hour|day|week|month|year)s?$/, '$1');
  const code = lookupOwn({ hour: 'h', day: 'd', week: 'wk', month: 'mo', year: 'a' }, name) ?? name;
  const [amount, days] = [decimalOf(value), lookupOwn(UNIT_DAYS, code)];
  return amount === undefined || days === undefined || amount <= 0 ? undefined : amount * days * DAY_MS;
}

export const durationMs = (duration: unknown): number | undefined =>
  lengthMs(at(duration, 'value'), unitOf(duration));
