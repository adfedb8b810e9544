import '../record/record.css';
import {
  Button,
  CommitNotice,
  EmptyState,
  Link,
  Literal,
  PageLayout,
  Panel,
  Tag,
  Time,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { Delegation } from '../../worker/doctor/delegations.ts';
import { categoryNames, purposeName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import { LengthenButton } from '../sharing/lengthen-button.tsx';
import { foldLengthened, type Lengthened } from '../sharing/lengthened-shares.ts';
import { PreviewButton } from '../sharing/preview-button.tsx';
import { ShareAgainNotice } from '../sharing/share-again-notice.tsx';
import { RevokeDialog, splitActiveAndPast } from '../sharing/revoke-dialog.tsx';
import { ConsultReplies, useUnreadConsults, type UnreadByShare } from '../messaging/consult.tsx';
import type { PageProps } from '../../router/route.ts';
import { backToChart, chartLocation } from '../record/chart-location.ts';

/**
 * Lists the shares that this doctor created or, under a chart, all shares of that patient. Each one can be
 * stopped.
 */
export function Page({ parameters: { patient } }: PageProps) {
  const state = useCall('doctor.listDelegations', patient === undefined ? undefined : { patient });
  const words = patient === undefined ? 'doctor.delegations' : 'doctor.shares';
  const unread = useUnreadConsults();
  const { asked, ask, height, changed, ...answer } = useConfirmation<Lengthened<Delegation>>(state.reload);
  return (
    <PageLayout
      title={t(`${words}.title`)}
      lead={t(`${words}.lead`)}
      {...(patient !== undefined && { back: backToChart(chartLocation({ patient })) })}
      isWide
      actions={
        <Link
          to={patient === undefined ? '/doctor/delegations/new' : `/doctor/patients/${patient}/shares/new`}
          kind="primary"
        >
          {t('doctor.delegate.title')}
        </Link>
      }
    >
      <CommitNotice height={height} what={t('sharing.revoked')} />
      <CallResult state={state}>
        {(all) => {
          const [running, past] = splitActiveAndPast(foldLengthened(all), changed);
          return all.length === 0 ? (
            <EmptyState title={t(`${words}.none`)} text={t('doctor.delegations.none.text')} />
          ) : (
            <>
              <ShareAgainNotice shares={all} />
              <List
                title={t('doctor.delegations.running')}
                delegations={running}
                unread={unread}
                onEnd={ask}
                onLengthened={state.reload}
              />
              <List title={t('doctor.delegations.past')} delegations={past} unread={unread} />
            </>
          );
        }}
      </CallResult>
      {asked === undefined ? null : (
        <RevokeDialog
          share={asked}
          name={personNameText(asked.delegateName, asked.delegate)}
          call="doctor.revokeShare"
          input={{ patient: asked.patient, grant: asked.id }}
          {...answer}
        />
      )}
    </PageLayout>
  );
}

interface ItemProps {
  unread: UnreadByShare;
  onEnd?: (delegation: Lengthened<Delegation>) => void;
  onLengthened?: () => void;
}

function List({
  title,
  delegations,
  ...item
}: ItemProps & {
  title: string;
  delegations: readonly Lengthened<Delegation>[];
}) {
  if (delegations.length === 0) return null;
  return (
    <Panel title={title}>
      <ul class="lines">
        {delegations.map((one) => (
          <DelegationItem key={(one.earlier[0] ?? one).id} one={one} {...item} />
        ))}
      </ul>
    </Panel>
  );
}

function DelegationItem({ one, unread, onEnd, onLengthened }: ItemProps & { one: Lengthened<Delegation> }) {
  return (
    <li>
      <span class="line-title">
        <Literal>{personNameText(one.delegateName, one.delegate)}</Literal>
      </span>
      <span class="line-end">
        <DelegationStatusTag state={one.state} />
      </span>
      <span class="line-facts">
        <span>
          {t('doctor.requests.about')} <Literal>{personNameText(one.patientName, one.patient)}</Literal>
        </span>
        {one.isMine ? null : (
          <span>
            {one.issuerName === ''
              ? t('access.shares.by-patient')
              : t('patient.sharing.by', { name: one.issuerName })}
          </span>
        )}
        <span>{one.purpose === '' ? t('design.unknown') : purposeName(one.purpose)}</span>
        {one.mayTreat ? <Tag>{t('sharing.access.treat')}</Tag> : null}
        {one.includesNew ? <span>{t('doctor.delegations.includes-new')}</span> : null}
        {one.state === 'revoked' || one.state === 'keys-changed' ? null : (
          <span>
            {t('doctor.granted.until')} <Time atMs={one.expiresAtMs} />
          </span>
        )}
      </span>
      <p class="soft small">
        {one.categories.length === 0 ? t('sharing.what.unknown') : categoryNames(one.categories)}
      </p>
      {onEnd === undefined ? null : (
        <div class="actions">
          <PreviewButton
            patient={one.patient}
            share={one}
            name={personNameText(one.delegateName, one.delegate)}
          />
          {one.isMine && onLengthened ? (
            <LengthenButton
              patient={one.patient}
              share={one}
              name={personNameText(one.delegateName, one.delegate)}
              onDone={onLengthened}
            />
          ) : null}
          <Button
            kind="danger"
            label={`${t('sharing.revoke')}: ${personNameText(one.delegateName, one.delegate)}`}
            onClick={() => onEnd(one)}
          >
            {t('sharing.revoke')}
          </Button>
        </div>
      )}
      {[...one.earlier, one]
        .filter(({ isMine }) => isMine)
        .map(({ id, state }) => (
          <ConsultReplies
            key={id}
            grant={id}
            name={personNameText(one.delegateName, one.delegate)}
            isRunning={one.state === 'running' && state === 'running'}
            record={one.patient}
            label={{ patient: one.patient }}
            unread={unread[id]}
          />
        ))}
    </li>
  );
}

export function DelegationStatusTag({ state }: { state: Delegation['state'] }) {
  if (state === 'running') return <Tag tone="good">{t('doctor.delegations.state.running')}</Tag>;
  if (state === 'keys-changed') return <Tag tone="wait">{t('sharing.state.keys-changed')}</Tag>;
  return <Tag>{t(`sharing.state.${state}`)}</Tag>;
}
