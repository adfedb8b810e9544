import { useState } from 'preact/hooks';
import { EmptyState, FocusOnMount, Link, Notice, PageLayout, Panel } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { PrintableCard } from '../desk/printable-card.tsx';
import { textFor } from '../patient/ward-text.ts';
import { ConfirmButton } from './confirm-button.tsx';

export function Page() {
  const state = useCall('team.getCardStatus', { patient: '' });
  return (
    <PageLayout title={t('account.card')} lead={t('account.card.text')}>
      <CallResult state={state}>
        {({ hasTeams }) => (hasTeams ? null : <EmptyState title={t('team.off')} />)}
      </CallResult>
      <CardPanel ward="" state={state} />
      <p>
        <Link to="/patient/sharing">{t('team.card-use.manage')}</Link>
      </p>
      <p>
        <Link to="/patient/number">{t('account.slip.show')}</Link>
      </p>
    </PageLayout>
  );
}

/** Cancels or replaces the card. A new card exists only on this page, so it stays there even if `state` fails to reload. */
export function CardPanel({
  ward,
  state,
}: {
  ward: string;
  state: CallState<OutputOf<'team.getCardStatus'>>;
}) {
  const [issued, setIssued] = useState<OutputOf<'team.issueOwnCard'>>();
  const show = (card?: OutputOf<'team.issueOwnCard'>): void => {
    setIssued(card);
    state.reload();
  };
  return (
    <>
      {state.kind === 'ready' && state.value.hasTeams ? (
        <Panel title={t('team.own.card')} icon="key">
          <p role="status">
            {textFor(ward, state.value.hasCard ? 'team.own.card.active' : 'team.own.card.none')}
          </p>
          {state.value.hasCard ? <p class="soft">{t('access.card.text')}</p> : null}
          <div class="actions">
            <ConfirmButton
              action="new-card"
              call="team.issueOwnCard"
              input={{ patient: ward }}
              onDone={show}
            />
            {state.value.hasCard ? (
              <ConfirmButton
                action="cancel-card"
                call="team.blockCard"
                input={{ patient: ward }}
                onDone={() => show()}
              />
            ) : null}
          </div>
        </Panel>
      ) : null}
      {issued === undefined ? null : (
        <>
          <FocusOnMount key={issued.card}>
            <Notice tone="wait" {...titleAndText('team.new-card.done')} />
          </FocusOnMount>
          <PrintableCard {...issued} />
        </>
      )}
    </>
  );
}
