import { EmptyState, Literal, Notice, PageLayout, Table, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { ActorName } from '../administrator/actor-name.tsx';

/** Explanations of the codes that concern people's conduct; the other codes are technical. */
const WHY: Readonly<Record<string, 'revoked' | 'over' | 'closed' | 'outside' | 'unvouched' | 'late'>> = {
  'grant-revoked': 'revoked',
  'sharing-off': 'revoked',
  'grant-expired': 'over',
  'emergency-over': 'over',
  'delegate-not-active': 'closed',
  'other-patient': 'outside',
  'record-withheld': 'outside',
  'slot-unknown': 'outside',
  'rekey-unknown': 'outside',
  'not-countersigned': 'unvouched',
  'access-too-old': 'late',
};

/** The requests that this node's proxy has refused since it started. */
export function Page() {
  const refusals = useCall('auditor.listRefusals', undefined);
  return (
    <PageLayout isWide title={t('auditor.refusals.title')} lead={t('auditor.refusals.lead')}>
      <CallResult state={refusals} what={t('auditor.refusals.reading')}>
        {(rows) =>
          rows.length === 0 ? (
            <EmptyState {...titleAndText('auditor.refusals.empty')} />
          ) : (
            <Table
              caption={t('auditor.refusals.title')}
              isCaptionHidden
              rows={rows}
              keyOf={({ access, code }) => `${access}/${code}`}
              columns={[
                {
                  label: t('auditor.refusals.code'),
                  isHead: true,
                  cell: ({ code }) => (
                    <>
                      {t(`auditor.refusals.why.${WHY[code] ?? 'other'}`)} <Literal isCode>{code}</Literal>
                    </>
                  ),
                },
                {
                  label: t('auditor.refusals.who'),
                  cell: ({ about }) =>
                    about === null ? t('design.unknown') : <ActorName {...about.delegate} />,
                },
                {
                  label: t('auditor.column.patient'),
                  cell: ({ about }) =>
                    about === null ? t('design.unknown') : <ActorName {...about.patient} />,
                },
                {
                  label: t('auditor.refusals.count'),
                  isNumber: true,
                  cell: ({ count }) => <Literal>{count}</Literal>,
                },
                {
                  label: t('auditor.refusals.first'),
                  cell: ({ firstMs }) => <Time atMs={firstMs} withSeconds />,
                },
                {
                  label: t('auditor.refusals.last'),
                  cell: ({ lastMs }) => <Time atMs={lastMs} withSeconds />,
                },
              ]}
            />
          )
        }
      </CallResult>
      <Notice {...titleAndText('auditor.refusals.word')} />
    </PageLayout>
  );
}
