import { useState } from 'preact/hooks';
import { EmptyState, Literal, PageLayout, ProofStatus, Table, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { CallResult } from '../common/call-result.tsx';
import { participantText } from './participant.ts';

/** This researcher's accesses, as the patients see them. */
export function Page() {
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  const accesses = useCall('researcher.listResearcherAccesses', { limit });
  return (
    <PageLayout isWide title={t('researcher.accesses.title')} lead={t('researcher.accesses.lead')}>
      <CallResult state={accesses} what={t('researcher.reading')}>
        {({ rows, older, height, signers, total }) =>
          rows.length + older === 0 ? (
            <EmptyState {...titleAndText('researcher.accesses.empty')} />
          ) : (
            <>
              <Table
                caption={t('researcher.accesses.title')}
                isCaptionHidden
                rows={rows}
                keyOf={({ transaction }) => transaction}
                columns={[
                  {
                    label: t('researcher.accesses.time'),
                    cell: ({ timeMs }) => <Time atMs={timeMs} withSeconds />,
                  },
                  {
                    label: t('researcher.accesses.what'),
                    isHead: true,
                    cell: ({ kind, records }) =>
                      kind === 'access.search'
                        ? t('researcher.accesses.search')
                        : t('researcher.accesses.opened', { count: records }),
                  },
                  { label: t('researcher.shared.patient'), cell: ({ patient }) => participantText(patient) },
                  {
                    label: t('researcher.study.protocol'),
                    cell: ({ protocol }) =>
                      protocol === '' ? t('design.unknown') : <Literal isCode>{protocol}</Literal>,
                  },
                ]}
              />
              <ShowMore older={older} onMore={() => setLimit(2 * limit)} />
              {older === 0 ? <ProofStatus height={height} signers={signers} total={total} /> : null}
            </>
          )
        }
      </CallResult>
    </PageLayout>
  );
}
