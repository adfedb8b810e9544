import '../record/record.css';
import {
  EmptyState,
  Link,
  Literal,
  Notice,
  PageLayout,
  Panel,
  SummaryList,
  Table,
  Tag,
  Time,
  type DataTableColumn,
  type Tone,
} from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { StudyExportPanel } from './study-export.tsx';
import { studyCategoryName, termsRows } from '../sharing/invitation.tsx';
import { statusRows } from './studies.tsx';
import { participantText } from './participant.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { briefMonthsText } from '../sharing/share-period.ts';

type Study = OutputOf<'researcher.listStudies'>['studies'][number];
type Shared = Study['shared'][number];

const TONES = {
  live: 'good',
  revoked: 'halt',
  expired: 'plain',
  unreadable: 'halt',
} as const satisfies Record<Shared['state'], Tone>;

/** One study: its terms, its participants and the export. */
export function Page({ parameters }: PageProps) {
  const protocol = parameters['protocol'] ?? '';
  const studies = useCall('researcher.listStudies', undefined);
  const study =
    studies.kind === 'ready'
      ? studies.value.studies.find((one) => one.protocol.toUpperCase() === protocol.toUpperCase())
      : undefined;
  return (
    <PageLayout
      isWide
      title={study?.title || t('researcher.study.title')}
      lead={t('researcher.study.lead')}
      actions={
        <Link kind="secondary" to={`/researcher/ask?study=${encodeURIComponent(protocol)}`}>
          {t('researcher.study.more')}
        </Link>
      }
    >
      <CallResult state={studies} what={t('researcher.reading')}>
        {() =>
          study === undefined ? (
            <EmptyState {...titleAndText('researcher.study.none')} />
          ) : (
            <StudyDetails study={study} />
          )
        }
      </CallResult>
      <p>
        <Link to="/researcher">{t('researcher.study.back')}</Link>
      </p>
    </PageLayout>
  );
}

function StudyDetails({ study }: { study: Study }) {
  const { protocol, terms, participants, shared } = study;
  const count = (status: string): number => participants.filter((one) => one.status === status).length;
  return (
    <>
      <div class="grid">
        <Panel title={t('researcher.study.answers')}>
          <SummaryList rows={statusRows(study)} />
        </Panel>
        <Panel title={t('researcher.study.terms')}>
          <SummaryList
            rows={
              terms
                ? termsRows(terms)
                : [{ label: t('researcher.study.protocol'), value: <Literal isCode>{protocol}</Literal> }]
            }
          />
        </Panel>
      </div>
      <StudyExportPanel
        key={protocol}
        protocol={protocol}
        title={study.title}
        count={count('taking-part')}
        hasWithdrawals={terms !== undefined && count('withdrawn') > 0}
      />
      <Panel title={t('researcher.participants')}>
        <p class="soft">{t('researcher.participants.codes')}</p>
        <Table
          caption={t('researcher.participants')}
          isCaptionHidden
          rows={participants}
          keyOf={({ patient }) => patient}
          columns={[
            {
              label: t('researcher.shared.patient'),
              isHead: true,
              cell: ({ patient }) => participantText(patient),
            },
            {
              label: t('researcher.study.invited'),
              cell: ({ invitedAtMs }) => (invitedAtMs === undefined ? '–' : <Time atMs={invitedAtMs} />),
            },
            {
              label: t('researcher.shared.state'),
              sort: ({ status }) => status,
              cell: ({ status }) => (
                <Tag tone={status === 'taking-part' ? 'good' : 'plain'}>
                  {t(`researcher.status.${status}`)}
                </Tag>
              ),
            },
          ]}
        />
      </Panel>
      {shared.length === 0 ? null : <OwnShares shared={shared} />}
    </>
  );
}

/** The shares whose terms the patient or her doctor chose. */
function OwnShares({ shared }: { shared: readonly Shared[] }) {
  return (
    <>
      {shared.some(({ incompleteLists }) => incompleteLists.length > 0) ? (
        <Notice tone="busy" title={t('researcher.lists.title')} text={t('researcher.lists.advice')} />
      ) : null}
      <Panel title={t('researcher.shared.title')}>
        <p class="soft">{t('researcher.shared.text')}</p>
        <Table
          caption={t('researcher.shared.title')}
          isCaptionHidden
          rows={shared}
          keyOf={({ grant }) => grant}
          columns={columns()}
        />
      </Panel>
    </>
  );
}

const columns = (): DataTableColumn<Shared>[] => [
  { label: t('researcher.shared.patient'), isHead: true, cell: ({ patient }) => participantText(patient) },
  {
    label: t('researcher.shared.what'),
    cell: ({ categories, state }) =>
      state === 'unreadable'
        ? t('researcher.shared.unreadable')
        : listText(categories.map(studyCategoryName)),
  },
  {
    label: t('researcher.shared.when'),
    cell: ({ months, incompleteLists }) => (
      <>
        <Literal>{briefMonthsText(months) || '–'}</Literal>
        {incompleteLists.length === 0 ? null : (
          <div>
            <strong>{t('researcher.lists.row', { names: categoryNames(incompleteLists) })}</strong>
          </div>
        )}
      </>
    ),
  },
  { label: t('researcher.shared.since'), cell: ({ grantedAtMs }) => <Time atMs={grantedAtMs} /> },
  {
    label: t('researcher.shared.until'),
    sort: ({ expiresAtMs }) => expiresAtMs,
    cell: ({ expiresAtMs }) => <Time atMs={expiresAtMs} />,
  },
  {
    label: t('researcher.shared.state'),
    cell: ({ state }) => <Tag tone={TONES[state]}>{t(`researcher.state.${state}`)}</Tag>,
  },
];
