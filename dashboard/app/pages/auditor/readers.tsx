import { useState } from 'preact/hooks';
import { EmptyState, Literal, Table, Time, type DataTableColumn } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { ActorName } from '../administrator/actor-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { eventText } from './event-text.ts';

type Reader = NonNullable<OutputOf<'auditor.listReaders'>>[number];

/** Who has opened one patient's record. It covers her whole history, and so loads only on request. */
export function Readers({ account }: { account: string }) {
  const [isOpen, setOpen] = useState(false);
  const state = useCall('auditor.listReaders', { account }, isOpen);
  return (
    <details class="panel" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t('auditor.readers')}</summary>
      <p class="soft">{t('auditor.readers.text')}</p>
      {isOpen && (
        <CallResult state={state}>
          {(readers) =>
            readers?.length ? (
              <Table
                caption={t('auditor.readers')}
                isCaptionHidden
                rows={readers}
                keyOf={({ person }) => person.id}
                columns={columns()}
              />
            ) : (
              <EmptyState
                title={t(readers ? 'patient.accesses.readers.none' : 'auditor.readers.no-patient')}
              />
            )
          }
        </CallResult>
      )}
    </details>
  );
}

const columns = (): DataTableColumn<Reader>[] => [
  {
    label: t('auditor.activity.who'),
    isHead: true,
    cell: ({ person }) => <ActorName {...person} withHome />,
  },
  { label: t('auditor.column.what'), cell: eventText },
  { label: t('auditor.readers.last'), cell: ({ timeMs }) => <Time atMs={timeMs} /> },
  { label: t('auditor.readers.visits'), isNumber: true, cell: ({ visits }) => <Literal>{visits}</Literal> },
];
