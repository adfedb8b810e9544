import { CopyCode, Literal, Time, type SummaryRow } from '../../design/index.ts';
import type { CallState } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { dateText } from '../../i18n/format.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { roleText, StatusTag } from './status-tag.tsx';
import { actorLabel } from './actor-name.tsx';

type Detail = OutputOf<'administrator.listApplications'>['people'][number];

/** The name of the person being viewed, once it has loaded. */
export function personPageName(state: CallState<Detail>): string {
  if (state.kind !== 'ready') return '';
  const { profile } = state.value;
  return profile === null ? actorLabel(state.value) : `${profile.given} ${profile.family}`.trim();
}

/** The details that a person declared. Missing ones are marked as unknown. */
function declaredProfileRows(profile: NonNullable<Detail['profile']>, role: string): SummaryRow[] {
  const { family, given, birthDate, sex, speciality, number, contact, message } = profile;
  const row = (
    key: 'family' | 'given' | 'born' | 'speciality' | 'number' | 'licence' | 'contact' | 'message',
    text: string,
  ) => ({
    label: t(`administrator.profile.${key}`),
    value: text === '' ? t('design.unknown') : <Literal>{text}</Literal>,
  });
  return [
    row('family', family),
    row('given', given),
    ...(role === 'patient'
      ? [
          row('born', birthDate.includes('-') ? dateText(Date.parse(birthDate), 'UTC') : birthDate),
          { label: t('administrator.profile.sex'), value: t(`administrator.sex.${sex || 'unknown'}`) },
        ]
      : [row('speciality', currentLocale().speciality(speciality))]),
    row(role === 'patient' ? 'number' : 'licence', number),
    row('contact', contact),
    ...(message === '' ? [] : [row('message', message)]),
  ];
}

/** The declared details, if the user may read them, and the person's ledger entry. */
export function profileRows({ id, role, state, home, profile, registeredAtMs }: Detail): SummaryRow[] {
  return [
    ...(profile === null ? [] : declaredProfileRows(profile, role)),
    { label: t('administrator.column.role'), value: roleText(role) },
    { label: t('administrator.column.state'), value: <StatusTag state={state} /> },
    { label: t('administrator.column.institution'), value: <Literal>{home}</Literal> },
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
