import '../record/record.css';
import {
  Button,
  CommitNotice,
  EmptyState,
  Link,
  PageLayout,
  Panel,
  SummaryList,
  Tag,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { taskCounts } from '../../state/tasks.ts';
import type { GrantRow } from '../../worker/patient/sharing.ts';
import { dateText } from '../../i18n/format.ts';
import { categoryNames, purposeName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { chartLocation } from '../record/chart-location.ts';
import { WardBar } from './ward-bar.tsx';
import { CallResult } from '../common/call-result.tsx';
import { recordedPeriodLines } from '../sharing/share-period.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import { studyRow } from '../sharing/request-details.tsx';
import { ShareAgainNotice } from '../sharing/share-again-notice.tsx';
import { RevokeDialog, splitActiveAndPast } from '../sharing/revoke-dialog.tsx';
import { personNameText } from '../common/name-text.ts';
import { ConsultReplies, useUnreadConsults, type UnreadByShare } from '../messaging/consult.tsx';
import { EmergencyAccessNotice } from './home.tsx';
import { WardNews } from './ward-news.tsx';
import { textFor } from './ward-text.ts';

export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const state = useCall('patient.grants', { patient });
  const unread = useUnreadConsults();
  const { asked, ask, height, changed, ...answer } = useConfirmation<GrantRow>(state.reload);
  const actions = (
    <Link to={`${chart.base}/sharing/new`} kind="primary">
      {t('patient.sharing.new')}
    </Link>
  );
  return (
    <PageLayout
      title={t(patient ? 'ties.guardian.section.sharing' : 'patient.sharing.title')}
      lead={patient ? undefined : t('patient.sharing.lead')}
      isWide
      actions={actions}
    >
      <WardBar chart={chart} />
      <CommitNotice height={height} what={t('sharing.revoked')} />
      {patient ? null : <EmergencyAccessNotice count={taskCounts.value['/patient/emergency'] ?? 0} />}
      {/* The menu counts what waits for a guardian under Sharing. */}
      {patient === '' && hasWardTasks() ? <WardNews /> : null}
      <CallResult state={state}>
        {(grants) => {
          const [running, past] = splitActiveAndPast(grants, changed);
          return (
            <>
              <ShareAgainNotice shares={grants} />
              <Group
                title={t('patient.sharing.running')}
                grants={running}
                unread={unread}
                onRevoke={ask}
                emptyText={textFor(patient, 'patient.sharing.empty.text')}
              />
              <Group title={t('patient.sharing.former')} grants={past} unread={unread} />
            </>
          );
        }}
      </CallResult>
      {asked === undefined ? null : (
        <RevokeDialog
          name={personNameText(asked.delegateName, asked.delegate)}
          call="patient.revoke"
          input={{ grant: asked.id, patient }}
          {...answer}
        />
      )}
    </PageLayout>
  );
}

const hasWardTasks = (): boolean =>
  Object.entries(taskCounts.value).some(([path, count]) => count > 0 && path.startsWith('/patient/wards/'));

function Group(props: {
  title: string;
  grants: readonly GrantRow[];
  unread: UnreadByShare;
  onRevoke?: (grant: GrantRow) => void;
  emptyText?: string;
}) {
  if (props.grants.length === 0) {
    return props.emptyText === undefined ? null : (
      <EmptyState title={t('patient.sharing.empty')} text={props.emptyText} />
    );
  }
  return (
    <section class="stack" aria-label={props.title}>
      <h2>{props.title}</h2>
      <div class="grid is-halves">
        {props.grants.map((grant) => (
          <GrantPanel
            key={grant.id}
            grant={grant}
            unread={props.unread[grant.id]}
            onRevoke={props.onRevoke}
          />
        ))}
      </div>
    </section>
  );
}

function GrantPanel({
  grant,
  unread,
  onRevoke,
}: {
  grant: GrantRow;
  unread: number | undefined;
  onRevoke: ((grant: GrantRow) => void) | undefined;
}) {
  const name = personNameText(grant.delegateName, grant.delegate);
  const role = ROLES.find((each) => each === grant.delegateRole);
  const what = grant.categories.length === 0 ? t('sharing.what.unknown') : categoryNames(grant.categories);
  const tag = role === undefined ? null : <Tag>{t(`shell.role.${role}`)}</Tag>;
  return (
    <Panel title={name} actions={tag}>
      <p class="line-facts">
        <span>{t('patient.sharing.since', { date: dateText(grant.createdMs) })}</span>
        {grant.state === 'revoked' || grant.state === 'keys-changed' ? null : (
          <span>{t('patient.sharing.until', { date: dateText(grant.expiresAtMs) })}</span>
        )}
        {grant.isOwn ? null : (
          <span>{t('patient.sharing.by', { name: personNameText(grant.issuerName, grant.issuer) })}</span>
        )}
        {grant.state === 'over' ? <Tag>{t('sharing.state.over')}</Tag> : null}
        {grant.state === 'keys-changed' ? <Tag tone="wait">{t('sharing.state.keys-changed')}</Tag> : null}
        {grant.state === 'revoked' ? <Tag tone="halt">{t('sharing.state.revoked')}</Tag> : null}
      </p>
      <SummaryList
        rows={[
          { label: t('patient.sharing.what'), value: what },
          grant.scope.length !== 0 && {
            label: t('sharing.new.months'),
            value: recordedPeriodLines(grant).map((line) => <div key={line}>{line}</div>),
          },
          grant.state === 'running' && {
            label: t('sharing.new.later.label'),
            value: t(grant.includesNew ? 'sharing.later.yes' : 'sharing.later.no'),
          },
          grant.purpose !== '' && { label: t('patient.sharing.why'), value: purposeName(grant.purpose) },
          ...studyRow(grant.study),
        ]}
      />
      {onRevoke === undefined ? null : (
        <Button kind="danger" onClick={() => onRevoke(grant)} label={`${t('sharing.revoke')}: ${name}`}>
          {t('sharing.revoke')}
        </Button>
      )}
      <ConsultReplies grant={grant.id} name={name} isRunning={grant.state === 'running'} unread={unread} />
    </Panel>
  );
}

const ROLES = ['doctor', 'researcher'] as const;
