import { useState } from 'preact/hooks';
import { Button, Table, type DataTableColumn } from '../../design/index.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { BlockTime } from '../common/block-time.tsx';
import { StatusTag } from './status-tag.tsx';
import { actorLabel, PersonLink } from './actor-name.tsx';
import type { OnCommitted } from '../../state/use-confirmation.ts';

type Row = OutputOf<'administrator.getPerson'>['care'][number];

/** Current and past assignments, most recently changed first. */
export function AssignmentsTable(props: {
  care: readonly Row[];
  /** The role of the person being viewed. Each row shows the other party. */
  of: 'patient' | 'doctor';
  canEnd: boolean;
  onEnded: OnCommitted;
}) {
  const { care, of, canEnd } = props;
  const [asked, ask] = useState<Row>();
  const other = of === 'patient' ? 'doctor' : 'patient';
  if (care.length === 0) return <p class="soft">{t(`administrator.care.none.${of}`)}</p>;
  const end = (row: Row) =>
    row.state === 'ended' ? null : (
      <Button
        kind="quiet"
        label={`${t('administrator.care.end')}: ${actorLabel(row[other])}`}
        onClick={() => ask(row)}
      >
        {t('administrator.care.end')}
      </Button>
    );
  return (
    <>
      <Table
        caption={t('administrator.care.caption')}
        isCaptionHidden
        rows={care}
        keyOf={(row) => row[other].id}
        columns={[
          ...columnsOf(other),
          ...(canEnd ? [{ label: t('administrator.column.action'), cell: end }] : []),
        ]}
      />
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('administrator.care.end.title', { name: actorLabel(asked.doctor) })}
          call="administrator.endAssignment"
          input={{ patient: asked.patient.id, doctor: asked.doctor.id }}
          action={t('administrator.care.end')}
          onClose={() => ask(undefined)}
          onDone={props.onEnded}
        >
          <p>{t('administrator.care.end.text', { patient: actorLabel(asked.patient) })}</p>
        </ConfirmDialog>
      )}
    </>
  );
}

const columnsOf = (other: 'patient' | 'doctor'): DataTableColumn<Row>[] => [
  { label: t(`shell.role.${other}`), isHead: true, cell: (row) => <PersonLink {...row[other]} /> },
  { label: t('administrator.column.state'), cell: ({ state }) => <StatusTag state={state} /> },
  { label: t('administrator.care.assigned'), cell: (row) => <BlockTime atMs={row.createdMs} /> },
  { label: t('administrator.care.changed'), cell: (row) => <BlockTime atMs={row.changedMs} /> },
];
