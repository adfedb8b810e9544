import { useState } from 'preact/hooks';
import {
  bindFields,
  Button,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Notice,
  RadiosField,
  SelectField,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { guestHome } from '../../state/guest.ts';
import { useAction } from '../../state/use-action.ts';
import { useIsUnchanged } from '../../state/use-check.ts';
import { useCall } from '../../state/use-call.ts';
import { useWhileMounted } from '../../state/use-while-mounted.ts';
import type { DuplicateFindings, Enrolment } from '../../worker/desk/enrolment.ts';
import type { TeamRow } from '../../worker/team/teams.ts';
import { AlertEmailsField } from '../alerts/alert-emails-field.tsx';
import { ActionStatus } from '../common/action-status.tsx';
import { IdentityFields } from '../common/identity-fields.tsx';
import { LimitText } from '../common/identity-limit.tsx';
import { identityErrors } from './identity-errors.ts';

type Details = Enrolment['profile'];

const SEXES = ['unknown', 'female', 'male', 'other'] as const;
const EMPTY: Details = { family: '', given: '', birthDate: '', sex: 'unknown', number: '', contact: '' };

const randomRoot = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => byte.toString(16).padStart(2, '0')).join(
    '',
  );

/**
 * The enrolment form. It checks for duplicates first, and continues automatically only if no institution has
 * one.
 */
export function EnrolForm({
  teams,
  initial,
  onSubmit,
}: {
  teams: readonly TeamRow[];
  initial: Partial<Enrolment> | undefined;
  onSubmit: (enrolment: Enrolment) => void;
}) {
  const likely = teams.length === 1 ? teams : teams.filter(({ isMine }) => isMine);
  const [profile, setProfile] = useState(initial?.profile ?? EMPTY);
  const [teamId, setTeamId] = useState(
    (initial?.team ?? (likely.length === 1 ? likely[0] : undefined))?.id ?? '',
  );
  const [emergency, setEmergency] = useState(initial?.emergency);
  const [alertEmails, setAlertEmails] = useState(initial?.alertEmails);
  const [stay, setStay] = useState(initial && initial.stay === true);
  const [problems, setProblems] = useState<FieldError[]>([]);
  const [warning, setWarning] = useState<DuplicateFindings>();
  const check = useAction('desk.findDuplicates');
  const answers = JSON.stringify([profile, teamId, stay, emergency]);
  const [initialAnswers] = useState(answers);
  const isUnchanged = useIsUnchanged(`${answers} ${alertEmails}`);
  const proceed = useWhileMounted(onSubmit);
  const change = (part: Partial<Details>): void => setProfile((before) => ({ ...before, ...part }));
  const submit = async (accepted?: DuplicateFindings): Promise<void> => {
    const team = teams.find(({ id }) => id === teamId);
    const errors = [
      ...identityErrors(profile),
      ...fieldErrorIf(stay === undefined, 'purpose', t('desk.enrol.purpose.missing')),
      ...fieldErrorIf(!team, 'team', t('team.refer.missing')),
      ...fieldErrorIf(emergency === undefined, 'emergency', t('desk.emergency.missing')),
      ...fieldErrorIf(alertEmails === undefined, 'alert-emails', t('desk.emails.missing')),
    ];
    setProblems(errors);
    if (
      !team ||
      stay === undefined ||
      emergency === undefined ||
      alertEmails === undefined ||
      errors.length > 0
    )
      return;
    const found = accepted ?? (await check.run(profile));
    // Stop if the user edited the form during the check, so that the edit is not lost.
    if (found === undefined || !isUnchanged()) return;
    const { matches, unchecked, failure, identifiers, isYearOnly, numberHolders = [] } = found;
    // Checking again cannot settle a year alone, so that warning is shown once.
    const isDoubted = failure !== null || (isYearOnly && !warning?.isYearOnly);
    if (!accepted && (matches.length + unchecked.length + numberHolders.length > 0 || isDoubted))
      setWarning(found);
    else
      proceed.current?.({
        // Unchanged answers resume the failed attempt, which may have reached the ledger.
        cardRoot: (answers === initialAnswers ? initial?.cardRoot : undefined) ?? randomRoot(),
        profile,
        team,
        stay,
        emergency,
        alertEmails,
        identifiers,
        startedAtMs: Date.now(),
      });
  };
  return (
    <Form onSubmit={() => submit()} problems={problems}>
      <IdentityFields
        values={profile}
        labelOf={(field) => t(`doctor.find.${field}`)}
        problems={problems}
        onChange={(identity) => {
          change(identity);
          setWarning(undefined);
        }}
      />
      <p class="soft small">{t('doctor.find.year.try')}</p>
      <FurtherDetails
        profile={profile}
        change={(part) => {
          change(part);
          if (part.number !== undefined) setWarning(undefined);
        }}
      />
      <PurposeField isStay={stay} onChange={setStay} />
      <SelectField
        name="team"
        label={t('team.name')}
        value={teamId}
        onChange={setTeamId}
        options={[
          { value: '', label: t('team.choose') },
          ...teams.map(({ id, name }) => ({ value: id, label: name, isLiteral: true })),
        ]}
      />
      <EmergencyField value={emergency} onChange={setEmergency} />
      <AlertEmailsField isForOther value={alertEmails} onChange={setAlertEmails} />
      {warning && <DuplicateWarning found={warning} onAccept={() => void submit(warning)} />}
      <ActionStatus of={check} working={t('doctor.find.looking')} />
      <SubmitRow label={t(warning ? 'desk.enrol.again' : 'desk.enrol.action')} isBusy={check.isRunning} />
    </Form>
  );
}

function FurtherDetails({ profile, change }: { profile: Details; change: (part: Partial<Details>) => void }) {
  const bind = bindFields(profile, change);
  return (
    <>
      <SelectField
        name="sex"
        label={t('administrator.profile.sex')}
        value={profile.sex}
        onChange={(sex) => change({ sex })}
        options={SEXES.map((value) => ({ value, label: t(`administrator.sex.${value}`) }))}
      />
      <TextField {...bind('number')} label={t('administrator.profile.number')} isOptional lengthMax={60} />
      <TextField {...bind('contact')} label={t('administrator.profile.contact')} isOptional lengthMax={120} />
    </>
  );
}

function EmergencyField({
  value,
  onChange,
}: {
  value: boolean | undefined;
  onChange: (isOn: boolean) => void;
}) {
  return (
    <RadiosField
      name="emergency"
      label={t('desk.emergency')}
      hint={t('desk.emergency.hint')}
      value={value === undefined ? undefined : value ? 'yes' : 'no'}
      onChange={(answer) => onChange(answer === 'yes')}
      choices={[
        { value: 'yes', label: t('desk.emergency.yes'), hint: t('desk.emergency-on.text') },
        { value: 'no', label: t('desk.emergency.no'), hint: t('desk.emergency-off.text') },
      ]}
    />
  );
}

function PurposeField({
  isStay,
  onChange,
}: {
  isStay: boolean | undefined;
  onChange: (isStay: boolean) => void;
}) {
  const features = useCall('desk.getFeatures', undefined);
  const isUnavailable = features.kind === 'ready' && !features.value.hasStays;
  return (
    <RadiosField
      name="purpose"
      label={t('desk.enrol.purpose')}
      value={isStay === undefined ? undefined : isStay ? 'stay' : 'home'}
      onChange={(purpose) => onChange(purpose === 'stay')}
      choices={[
        { value: 'home', label: t('desk.enrol.purpose.home'), hint: t('desk.enrol.purpose.home.hint') },
        {
          value: 'stay',
          label: t('desk.enrol.purpose.stay'),
          hint: t(isUnavailable ? 'desk.enrol.purpose.stay.unavailable' : 'desk.enrol.purpose.stay.hint'),
          disabled: isUnavailable,
        },
      ]}
    />
  );
}

function DuplicateWarning({ found, onAccept }: { found: DuplicateFindings; onAccept: () => void }) {
  const { matches, unchecked, failure, limit, numberHolders = [] } = found;
  const home = guestHome();
  const isMatch = matches.length + numberHolders.length > 0;
  return (
    <FocusOnMount>
      <Notice tone={isMatch ? 'halt' : 'wait'} title={t(isMatch ? 'desk.match' : 'desk.unchecked')}>
        {numberHolders.map(({ name, born }, i) => (
          <p key={i}>{t('desk.match.number', { name, born: formatPhrase({ date: born }) })}</p>
        ))}
        {matches.length > 0 ? <p>{t('desk.match.text', { names: listText(matches) })}</p> : null}
        {unchecked.length > 0 ? <p>{t('doctor.find.unchecked', { names: listText(unchecked) })}</p> : null}
        {found.isYearOnly ? <p>{t('desk.unchecked.year')}</p> : null}
        {limit === null ? null : <LimitText limit={limit} />}
        {failure === null || limit !== null ? null : (
          <p>{home?.isActive ? t('stand-in.desk', { home: home.name }) : t(`desk.unchecked.${failure}`)}</p>
        )}
        {found.isHidden ? <p>{t('desk.match.namesake')}</p> : null}
        {failure === null ? null : <p>{t('desk.unchecked.text')}</p>}
        <div class="actions">
          <Button kind="secondary" onClick={onAccept}>
            {t(isMatch ? 'desk.match.anyway' : 'desk.unchecked.anyway')}
          </Button>
        </div>
      </Notice>
    </FocusOnMount>
  );
}
