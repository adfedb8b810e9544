import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  EmptyState,
  FocusOnMount,
  Literal,
  Notice,
  PageLayout,
  Panel,
  SummaryList,
} from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useCommit } from '../../state/use-confirmation.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { CardForm } from './card-form.tsx';
import { DeskAction } from './desk-action.tsx';

type Awaited = OutputOf<'desk.listAwaitedConsents'>['rows'][number];

/** Lets desk staff scan a patient's card to confirm an account claim or a guardian. */
export function Page() {
  const features = useCall('desk.getFeatures', undefined);
  const [card, setCard] = useState<string>();
  return (
    <PageLayout title={t('desk.confirm.title')} lead={t('desk.confirm.lead')}>
      <CallResult state={features}>
        {({ hasCardRules }) =>
          !hasCardRules ? (
            <EmptyState {...titleAndText('desk.confirm.unavailable')} />
          ) : card === undefined ? (
            <CardForm
              action={t('desk.confirm.find')}
              call="desk.getCardHolder"
              input={(text) => ({ card: text })}
              onDone={(_, text) => setCard(text)}
            />
          ) : (
            <FocusOnMount>
              <div class="stack">
                <Consents card={card} />
                <div class="actions">
                  <Button kind="quiet" onClick={() => setCard(undefined)}>
                    {t('desk.confirm.another')}
                  </Button>
                </div>
              </div>
            </FocusOnMount>
          )
        }
      </CallResult>
    </PageLayout>
  );
}

function Consents({ card }: { card: string }) {
  const state = useCall('desk.listAwaitedConsents', { card });
  const { height, onDone } = useCommit(state.reload);
  return (
    <>
      <CommitNotice height={height} what={t('desk.confirm.done')} />
      <CallResult state={state}>
        {({ patient, home, isOurs, rows }) =>
          !isOurs ? (
            <Notice tone="wait" text={t('desk.confirm.elsewhere', { home })} />
          ) : rows.length === 0 ? (
            <p>{t('desk.confirm.none')}</p>
          ) : (
            rows.map((row) => (
              <Panel key={row.key} title={t(`desk.confirm.${row.kind}`)}>
                <ConsentDetails row={row} />
                <div class="actions">
                  <DeskAction
                    action={`consent-${row.kind}`}
                    name=""
                    call="desk.consent"
                    input={{ patient, key: row.key, card }}
                    onDone={onDone}
                  >
                    <ConsentDetails row={row} />
                  </DeskAction>
                </div>
              </Panel>
            ))
          )
        }
      </CallResult>
    </>
  );
}

function ConsentDetails({ row }: { row: Awaited }) {
  return (
    <SummaryList
      rows={
        row.kind === 'claim'
          ? [{ label: t('alerts.fingerprint'), value: <Literal isCode>{row.letters}</Literal> }]
          : [
              { label: t('alerts.guardian-number'), value: <Literal isCode>{row.key}</Literal> },
              { label: t('ties.guardian.office.until'), value: <Literal>{dateText(row.untilMs)}</Literal> },
            ]
      }
    />
  );
}
