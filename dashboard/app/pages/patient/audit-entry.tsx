import '../record/record.css';
import { Link, Literal, PageLayout, Panel, SummaryList, Time } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { AuditEntryView } from '../../worker/patient/audit-entries.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { AuditConcern } from './audit-concern.tsx';
import { actorText, auditEntryText, recipientFacts } from './audit-text.ts';
import { useShareTerms } from './use-share-terms.ts';
import { OpenedEntries } from './opened-entries.tsx';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { chartLocation } from '../record/chart-location.ts';
import { teamText } from '../team/team-fields.tsx';

interface AuditEntryProof {
  row: AuditEntryView;
  signers: string[];
  blockHash: string;
}

export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const state = useCall('patient.getAuditEntryProof', { patient, position: Number(parameters['position']) });
  return (
    <PageLayout title={t('patient.line.title')}>
      <CallResult state={state}>{(view) => <AuditEntryDetails {...view} />}</CallResult>
      <p>
        <Link to={`${chart.base}/accesses`}>{t('design.back')}</Link>
      </p>
    </PageLayout>
  );
}

function AuditEntryDetails({ row, signers, blockHash }: AuditEntryProof) {
  const [described = row] = useShareTerms(row.ward, [row]);
  return (
    <>
      <Panel title={auditEntryText(described)}>
        <SummaryList
          rows={[
            { label: t('patient.line.who'), value: <Literal>{actorText(row)}</Literal> },
            ...recipientFacts(row).map(({ label, text }) => ({ label, value: <Literal>{text}</Literal> })),
            row.team !== null && { label: t('team.name'), value: <Literal>{teamText(row.team)}</Literal> },
            row.team === null &&
              row.subject !== '' && {
                label: t('patient.line.whom'),
                value: personNameText(row.subjectName, row.subject),
              },
            { label: t('patient.line.when'), value: <Time atMs={row.timeMs} withSeconds /> },
            { label: t('patient.line.sure'), value: t(`patient.accesses.certainty.${row.assurance}`) },
            row.records.length !== 0 && {
              label: t('patient.line.records'),
              value: <OpenedEntries patient={row.ward} ids={row.records} />,
            },
          ]}
        />
        <details>
          <summary>{t('patient.line.proof')}</summary>
          <SummaryList
            rows={[
              {
                label: t('patient.line.block'),
                value: (
                  <>
                    <Literal>{row.height}</Literal> <Literal isCode>{blockHash}</Literal>
                  </>
                ),
              },
              { label: t('patient.line.transaction'), value: <Literal isCode>{row.transaction}</Literal> },
              { label: t('patient.line.signed'), value: <Literal>{listText(signers)}</Literal> },
            ]}
          />
        </details>
      </Panel>
      <AuditConcern row={row} />
    </>
  );
}
