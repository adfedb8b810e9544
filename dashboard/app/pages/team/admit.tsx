import { useRef, useState } from 'preact/hooks';
import { fieldErrorIf, Form, Notice, PageLayout, SubmitRow, type FieldError } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { usePageNavigate } from '../../router/use-page-navigate.ts';
import { useAction } from '../../state/use-action.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { PatientDetails } from '../desk/patient-details.tsx';
import { OwnTeam } from './own-team.tsx';
import { CardField } from './team-fields.tsx';

/** Admits a patient by card. The card's text is a secret key, so no draft is saved. */
export function Page() {
  return (
    <PageLayout title={t('team.admit.title')} lead={t('team.admit.lead')}>
      <OwnTeam>
        {(team, _, { isReceptionist }) => <AdmitForm team={team} isReceptionist={isReceptionist} />}
      </OwnTeam>
    </PageLayout>
  );
}

function AdmitForm({ team, isReceptionist }: { team: string; isReceptionist: boolean }) {
  const [admitted, setAdmitted] = useState<string>();
  const navigate = usePageNavigate();
  const admit = useAction('team.admit');
  const [card, setCard] = useState('');
  const latest = useRef(card);
  latest.current = card;
  const [isMissed, setMissed] = useState(false);
  const [problems, setProblems] = useState<FieldError[]>([]);
  const submit = async (): Promise<void> => {
    const found = fieldErrorIf(card.trim() === '', 'card', t('team.card.missing'));
    setProblems(found);
    setAdmitted(undefined);
    setMissed(false);
    if (found.length > 0) return;
    const patient = await admit.run({ team, card });
    const hasScannedAnother = latest.current !== card;
    setMissed(hasScannedAnother);
    // Clear the field, or a scanner would append the next card to this one.
    setCard('');
    if (isReceptionist || hasScannedAnother) setAdmitted(patient);
    else if (patient !== undefined) navigate(`/doctor/patients/${patient}`);
  };
  return (
    <>
      <Form onSubmit={submit} problems={problems}>
        <CardField hint={t('team.card.hint')} value={card} onInput={setCard} />
        <ActionStatus of={admit} working={t('design.commit.waiting')} />
        <SubmitRow
          label={t(isReceptionist ? 'team.admit.only' : 'team.admit.action')}
          isBusy={admit.isRunning}
        />
      </Form>
      <div role="alert">
        {isMissed ? <Notice tone="wait" {...titleAndText('team.admit.missed')} /> : null}
      </div>
      {admitted === undefined ? null : (
        <>
          <Notice tone="good" text={t('team.admit.done')} />
          <PatientDetails key={admitted} patient={admitted} />
        </>
      )}
    </>
  );
}
