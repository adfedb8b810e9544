import type { AuditEntryView } from '../../worker/patient/audit-entries.ts';
import { isReading, summarizeVisit } from '../../worker/patient/visits.ts';
import { hasTranslation, t } from '../../i18n/translate.ts';
import type { TranslationKey } from '../../i18n/catalogue-en.ts';
import { personNameText } from '../common/name-text.ts';
import { textFor } from './ward-text.ts';

type ActKey = Extract<TranslationKey, `patient.act.${string}`>;

/** The actor's name, or the role and institution if there is no name. */
export function actorText({ actorName, actorRole, actorHome, actor, isOwn, ward }: AuditEntryView): string {
  if (isOwn) return t('clinical.you');
  if (actorName !== '') return actorName;
  if (actorRole === 'device') return textFor(ward, 'patient.accesses.device', { id: actor.slice(0, 8) });
  if (actorRole === 'administrator') return t('patient.accesses.administrator', { home: actorHome });
  return personNameText('', actor);
}

/** The app of a clinician or a guardian also reads by itself, so such an entry does not say that a person looked. */
export const isByApp = (row: AuditEntryView): boolean =>
  isReading(row) &&
  !row.isView &&
  !row.part &&
  !row.isOwn &&
  !row.recipient &&
  ['doctor', 'staff', 'patient'].includes(row.actorRole);

const readerText = (row: AuditEntryView): string =>
  isByApp(row) ? t('patient.accesses.app', { name: actorText(row) }) : actorText(row);

/** An audit entry as a sentence. */
export function auditEntryText(row: AuditEntryView): string {
  const name = readerText(row);
  if (row.part) return textFor(row.ward, `patient.accesses.viewed.${row.part}`, { name });
  if (row.isView)
    return textFor(row.ward, row.grant ? 'patient.accesses.viewed.shared' : 'patient.accesses.viewed', {
      name,
    });
  const subject = row.team?.name ?? (row.subject === '' ? '' : personNameText(row.subjectName, row.subject));
  const variant = row.kind === 'key.request' && row.team !== null ? 'team' : row.action;
  const names = [row.act, variant === '' ? row.kind : `${row.kind}.${variant}`];
  const key = names.map((one) => `patient.act.${one}`).find((one) => hasTranslation(one));
  const facts = { name, subject, kind: row.kind, count: row.records.length };
  const other = [row.kind, row.action].includes('unknown') ? 'patient.act.unknown' : 'patient.act.other';
  return textFor(row.ward, (key as ActKey | undefined) ?? other, facts);
}

/** The entries of one visit as a sentence. `lead` is the one that names it. */
export function visitText(lead: AuditEntryView, visit: readonly AuditEntryView[]): string {
  const { records, hasSearch } = summarizeVisit(visit);
  if (lead.isView || lead.part) return auditEntryText(lead);
  if (!hasSearch || records.length === 0) return auditEntryText({ ...lead, records });
  return textFor(lead.ward, 'patient.accesses.visit', { name: readerText(lead), count: records.length });
}

const PURPOSES = ['TREAT', 'ETREAT', 'HPAYMT', 'HOPERAT', 'HRESCH', 'PUBHLTH', 'PATRQT'] as const;

/** The user, program and purpose that a hospital's server named. An unfamiliar purpose is shown by its code. */
export function recipientFacts({ recipient }: AuditEntryView): { label: string; text: string }[] {
  if (!recipient) return [];
  const known = PURPOSES.find((code) => code === recipient.purpose);
  const texts = { ...recipient, ...(known && { purpose: t(`patient.recipient.purpose.${known}`) }) };
  return (['user', 'client', 'purpose'] as const).map((field) => ({
    label: t(`patient.recipient.${field}`),
    text: texts[field] || t('patient.recipient.unstated'),
  }));
}
