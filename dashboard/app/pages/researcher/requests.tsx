import { EmptyState, Link, Literal, PageLayout, Table, Tag, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { PersonName } from '../common/person-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { participantText } from './participant.ts';

const TONES = {
  open: 'wait',
  granted: 'good',
  refused: 'halt',
  revoked: 'halt',
  over: 'plain',
  'keys-changed': 'wait',
} as const;
type Known = keyof typeof TONES;
const knownOf = (state: string): Known =>
  (Object.keys(TONES) as Known[]).find((each) => each === state) ?? 'open';

/** This researcher's requests with their answers, newest first. */
export function Page() {
  const requests = useCall('researcher.listSentRequests', undefined);
  return (
    <PageLayout
      isWide
      title={t('researcher.requests.title')}
      lead={t('researcher.requests.lead')}
      actions={
        <Link kind="primary" to="/researcher/ask">
          {t('researcher.ask.title')}
        </Link>
      }
    >
      <CallResult state={requests} what={t('researcher.reading')}>
        {(rows) =>
          rows.length === 0 ? (
            <EmptyState {...titleAndText('researcher.requests.empty')} />
          ) : (
            <Table
              caption={t('researcher.requests.title')}
              isCaptionHidden
              rows={rows}
              keyOf={({ id }) => id}
              columns={[
                {
                  label: t('researcher.shared.patient'),
                  isHead: true,
                  cell: ({ patient }) => participantText(patient),
                },
                {
                  label: t('researcher.requests.to'),
                  cell: ({ to, toName, isPatient }) =>
                    isPatient ? t('researcher.ask.whom.patient') : <PersonName id={to} name={toName} />,
                },
                { label: t('researcher.requests.sent'), cell: ({ sentAtMs }) => <Time atMs={sentAtMs} /> },
                {
                  label: t('researcher.shared.state'),
                  cell: ({ state }) => (
                    <Tag tone={TONES[knownOf(state)]}>{t(`researcher.request.${knownOf(state)}`)}</Tag>
                  ),
                },
                {
                  label: t('researcher.requests.answer'),
                  cell: ({ refusal }) =>
                    refusal === '' ? <span class="soft">–</span> : <Literal>{refusal}</Literal>,
                },
              ]}
            />
          )
        }
      </CallResult>
    </PageLayout>
  );
}
