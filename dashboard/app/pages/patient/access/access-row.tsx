/** The parts that every section of the access list shares. */
import '../../record/record.css';
import './access.css';
import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { AccessObstacle, WhoCanEnd } from '#client/sdk';
import { Button, Icon, Literal, Tag, type ButtonKind } from '../../../design/index.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import type { OnCommitted } from '../../../state/use-confirmation.ts';
import type { CallName, InputOf, OutputOf } from '../../../worker/calls.ts';
import { ConfirmDialog } from '../../common/confirm-dialog.tsx';

export type AccessView = OutputOf<'patient.getAccessList'>;

export interface SectionProps {
  /** Empty for the reader's own record. */
  ward: string;
  list: AccessView;
  onDone: OnCommitted;
}

interface AccessRowProps {
  name: string;
  /** Stands beside the name while the row is closed. */
  status?: ComponentChildren;
  /** Opens the row, because it waits for the reader. */
  needsAttention?: boolean;
  facts?: ComponentChildren;
  /** The party that can end this access. For any value but `caller`, an explanation replaces the buttons. */
  whoCanEnd: WhoCanEnd;
  /** The buttons that end the access. */
  end: ComponentChildren;
  /** Other buttons, shown before the `end` buttons. */
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

/** One line for a reader, which opens to the terms and the actions. */
export function AccessRow(props: AccessRowProps) {
  const { name, status, facts, whoCanEnd, end, actions, children } = props;
  const canEnd = whoCanEnd === 'caller';
  // Only the reader closes a row, so that it stays open while she deals with it.
  const hasOpened = useRef(false);
  hasOpened.current ||= props.needsAttention === true;
  return (
    <li class="access-row">
      <details open={hasOpened.current}>
        <summary>
          <span class="line-title">
            <Literal>{name}</Literal>
          </span>{' '}
          <span class="line-facts">{status}</span>
          <Icon name="expand" />
        </summary>
        <div class="access-terms">
          {facts === undefined ? null : <span class="line-facts">{facts}</span>}
          {children}
          {canEnd ? null : <p class="soft small">{t(`access.ask.${whoCanEnd}`)}</p>}
          {(canEnd && end) || actions ? (
            <span class="actions">
              {actions}
              {canEnd ? end : null}
            </span>
          ) : null}
        </div>
      </details>
    </li>
  );
}

/** Shows what a person can currently read, or why they cannot read anything. */
export function ReadsTag(props: { reads: 'full' | 'summary' | null; obstacle: AccessObstacle | null }) {
  const { reads, obstacle } = props;
  if (obstacle !== null) return <Tag tone="wait">{t(`access.obstacle.${obstacle}`)}</Tag>;
  return reads === null ? null : <Tag>{t(`team.scope.${reads}`)}</Tag>;
}

interface AskFirstProps<N extends CallName> {
  action: string;
  /** The name of the person, team or device concerned. */
  name: string;
  /** The dialog title. Defaults to the action and the name. */
  title?: string;
  kind?: ButtonKind;
  call: N;
  input: InputOf<N>;
  onDone: (output: OutputOf<N>) => void;
  /** An explanation of the consequences. */
  children: ComponentChildren;
}

/** A button that explains the consequences and asks for confirmation before making its call. */
export function AskFirst<N extends CallName>({ name, title, kind = 'danger', ...dialog }: AskFirstProps<N>) {
  const [isOpen, setOpen] = useState(false);
  const label = `${dialog.action}: ${name}`;
  return (
    <>
      <Button kind={kind === 'danger' ? 'secondary' : kind} label={label} onClick={() => setOpen(true)}>
        {dialog.action}
      </Button>
      {isOpen ? (
        <ConfirmDialog {...dialog} title={title ?? label} kind={kind} onClose={() => setOpen(false)} />
      ) : null}
    </>
  );
}

/** Lists every source of current read access, with the row that grants it. */
function readingGrounds({ doctors, covers, guardians, teams, shares, emergencies }: AccessView) {
  const personal = (
    rows: readonly AccessView['doctors' | 'covers' | 'guardians' | 'emergencies'][number][],
    kind: 'doctor' | 'cover' | 'guardian' | 'emergency',
  ) =>
    rows.flatMap((row) =>
      row.reads ? { row, id: row.id, name: row.name, text: t(`access.ground.${kind}`) } : [],
    );
  return [
    ...personal(doctors, 'doctor'),
    ...personal(covers, 'cover'),
    ...personal(guardians, 'guardian'),
    ...personal(emergencies, 'emergency'),
    ...teams.flatMap((row) =>
      row.members.flatMap(({ id, name, reads }) => (reads ? { row, id, name, text: row.name } : [])),
    ),
    ...shares.flatMap((row) =>
      row.obstacle ? [] : { row, id: row.delegate, name: row.delegateName, text: t('access.ground.share') },
    ),
  ];
}

function leavesNoCarer({ doctors, teams, covers }: AccessView, rows: readonly object[]): boolean {
  const carers = [
    ...doctors.filter(({ reads }) => reads),
    ...teams.filter(({ members }) => members.some(({ reads, job }) => reads === 'full' && job !== 'program')),
  ];
  const inCharge: readonly object[] = carers.length > 0 ? carers : covers.filter(({ reads }) => reads);
  return inCharge.length > 0 && inCharge.every((one) => rows.includes(one));
}

/** Warns that ending `rows` leaves no carer, or that some of their people keep access from another source. */
export function RemainingAccess({ list, rows }: { list: AccessView; rows: readonly object[] }) {
  const grounds = readingGrounds(list);
  const people = new Set(grounds.filter((one) => rows.includes(one.row)).map(({ id }) => id));
  const others = grounds.filter((one) => !rows.includes(one.row) && people.has(one.id));
  const names = new Set(others.map(({ name, text }) => `${name} (${text})`));
  const warnings = [
    ...(leavesNoCarer(list, rows) ? [t('access.end.last')] : []),
    ...(names.size > 0 ? [t('access.end.remains', { names: listText([...names]) })] : []),
  ];
  return warnings.length === 0 ? null : (
    <p>
      <strong>{warnings.join(' ')}</strong>
    </p>
  );
}

interface EndAccessProps extends SectionProps {
  kind: InputOf<'patient.endAccess'>['kind'];
  row: { id: string };
  name: string;
  action: string;
  /** Any further consequences. */
  children?: ComponentChildren;
}

/** The button and confirmation that end access for somebody who holds the record's keys. */
export function EndAccess({ ward, list, kind, row, children, ...button }: EndAccessProps) {
  return (
    <AskFirst {...button} call="patient.endAccess" input={{ patient: ward, kind, id: row.id }}>
      <p>{t('access.end.does', { name: button.name })}</p>
      <p>{t('access.end.not')}</p>
      {children}
      <RemainingAccess list={list} rows={[row]} />
    </AskFirst>
  );
}
