import { useEffect, useRef, useState } from 'preact/hooks';
import { Button, EmptyState, Link, Literal, Notice, PageLayout, Table } from '../../design/index.ts';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { CheckOutcome } from '../../worker/administrator/untagged.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { LimitText } from '../common/identity-limit.tsx';

type Outcome = Exclude<CheckOutcome, { kind: 'limit' }>;

/** Patients whose duplicate check is unfinished or found a match, and a button that finishes the checks at once. */
export function Page() {
  // Patients who need a manual decision stay on the node's list, and would fill every later page.
  const [except, setExcept] = useState<string[]>([]);
  const state = useCall('administrator.listUntagged', { except });
  return (
    <PageLayout title={t('administrator.untagged.title')} lead={t('administrator.untagged.lead')}>
      <CallResult state={state} what={t('administrator.reading')}>
        {(list) =>
          list.rows.length === 0 ? (
            <EmptyState title={t('administrator.untagged.none')} />
          ) : (
            <Checks {...list} onMore={() => setExcept([...except, ...list.rows.map(({ id }) => id)])} />
          )
        }
      </CallResult>
    </PageLayout>
  );
}

function Checks({ rows, more, onMore }: OutputOf<'administrator.listUntagged'> & { onMore: () => void }) {
  const check = useAction('administrator.finishCheck');
  const [outcomes, setOutcomes] = useState<Record<string, Outcome>>({});
  const [refusal, setRefusal] = useState<Extract<CheckOutcome, { kind: 'limit' }>>();
  const isShown = useRef(true);
  useEffect(() => () => void (isShown.current = false), []);
  const waiting = rows.filter(({ id, isChecked }) => !isChecked && outcomes[id] === undefined);
  const checkAll = async (): Promise<void> => {
    setRefusal(undefined);
    for (const { id } of waiting) {
      const outcome = isShown.current ? await check.run({ id }) : undefined;
      if (outcome === undefined || outcome.kind === 'limit') return setRefusal(outcome);
      setOutcomes((before) => ({ ...before, [id]: outcome }));
    }
  };
  return (
    <div class="stack">
      {waiting.length === 0 && more === 0 ? null : (
        <div class="actions">
          <Button
            isBusy={check.isRunning}
            onClick={() => (waiting.length === 0 ? onMore() : void checkAll())}
          >
            {t(waiting.length === 0 ? 'administrator.untagged.next' : 'administrator.untagged.action')}
          </Button>
        </div>
      )}
      <ActionStatus of={check} working={t('doctor.find.looking')} />
      {refusal === undefined ? null : (
        <Notice tone="wait">
          <LimitText limit={refusal.limit} />
        </Notice>
      )}
      <Table
        caption={t('administrator.untagged.title')}
        isCaptionHidden
        rows={rows}
        keyOf={({ id }) => id}
        columns={[
          {
            label: t('auditor.column.patient'),
            isHead: true,
            cell: ({ id, name }) => (
              <Link to={`/administrator/people/${id}`}>
                <Literal>{name === '' ? id.slice(0, 8) : name}</Literal>
              </Link>
            ),
          },
          {
            label: t('administrator.untagged.result'),
            cell: ({ id, isChecked }) =>
              isChecked ? t('administrator.untagged.checked') : outcomeText(outcomes[id]),
          },
        ]}
      />
      {more === 0 ? null : <p>{t('administrator.untagged.more', { number: numberText(more) })}</p>}
    </div>
  );
}

function outcomeText(outcome: Outcome | undefined): string {
  if (outcome === undefined) return t('administrator.untagged.waiting');
  if (outcome.kind === 'unreadable') return t('administrator.untagged.unreadable');
  const names = listText(outcome.institutions);
  if (outcome.kind === 'match') return t('administrator.untagged.match', { names });
  const done =
    names === '' ? t('administrator.untagged.done') : t('administrator.untagged.partly', { names });
  return outcome.isYearOnly ? `${done} ${t('doctor.find.year.compared')}` : done;
}
