import { CopyCode, Data, Time } from '../../design/index.ts';
import type { SummaryRow } from '../../design/index.ts';
import type { CallState } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { dateText } from '../../i18n/format.ts';
import { manner } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { roleText, StateTag } from './status-tag.tsx';
import { whoText } from './actor-name.tsx';

type Detail = OutputOf<'administrator.queue'>['people'][number];

/** Whose page it is, as soon as that is known. */
export function nameIn(state: CallState<Detail>): string {
  if (state.kind !== 'ready') return '';
  const { profile } = state.value;
  return profile === null ? whoText(state.value) : `${profile.given} ${profile.family}`.trim();
}

/** What a person says of herself. What is not known is said so. */
function saidRows(profile: NonNullable<Detail['profile']>, role: string): SummaryRow[] {
  const { family, given, birthDate, sex, speciality, number, contact, message } = profile;
  const row = (
    key: 'family' | 'given' | 'born' | 'speciality' | 'number' | 'licence' | 'contact' | 'message',
    text: string,
  ) => ({
    label: t(`administrator.profile.${key}`),
    value: text === '' ? t('design.unknown') : <Data>{text}</Data>,
  });
  return [
    row('family', family),
    row('given', given),
    ...(role === 'patient'
      ? [
          row('born', birthDate === '' ? '' : dateText(Date.parse(birthDate), 'UTC')),
          { label: t('administrator.profile.sex'), value: t(`administrator.sex.${sex || 'unknown'}`) },
        ]
      : [row('speciality', manner().speciality(speciality))]),
    row(role === 'patient' ? 'number' : 'licence', number),
    row('contact', contact),
    ...(message === '' ? [] : [row('message', message)]),
  ];
}

/** That, where the reader may know it, and what the ledger says of her. */
export function profileRows({ id, role, state, home, profile, registeredAtMs }: Detail): SummaryRow[] {
  return [
    ...(profile === null ? [] : saidRows(profile, role)),
    { label: t('administrator.column.role'), value: roleText(role) },
    { label: t('administrator.column.state'), value: <StateTag state={state} /> },
    { label: t('administrator.column.institution'), value: <Data>{home}</Data> },
    {
      label: t('administrator.column.applied'),
      value: <Time atMs={registeredAtMs} />,
    },
    {
      label: t('administrator.profile.id'),
      value: <CopyCode code={id} label={t('administrator.profile.id')} />,
    },
  ];
}
