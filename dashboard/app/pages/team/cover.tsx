import { Link, List, ListRow, Literal, Panel } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { ConfirmButton } from './confirm-button.tsx';

/** The chart's list of covering doctors. One whom several people have named has one row, with the last end. */
export function CoverPanel({ patient }: { patient: string }) {
  const state = useCall('team.listCover', { patient });
  return (
    <CallResult state={state}>
      {({ rows, canName }) =>
        rows.length === 0 && !canName ? null : (
          <Panel title={t('team.cover')}>
            {rows.length === 0 ? (
              <p class="soft">{t('team.cover.none')}</p>
            ) : (
              <List>
                {[...Map.groupBy(rows, ({ id }) => id)].map(([id, covers]) => (
                  <ListRow
                    key={id}
                    title={<Literal>{personNameText(covers[0]?.name ?? '', id)}</Literal>}
                    detail={t('team.cover.until', {
                      date: dateText(Math.max(...covers.map(({ untilMs }) => untilMs))),
                    })}
                    action={
                      covers.some(({ canEnd }) => canEnd) ? (
                        <ConfirmButton
                          action="end-cover"
                          subject={{ id, name: covers[0]?.name ?? '' }}
                          call="team.endCover"
                          input={{ patient, doctor: id, seen: covers.map(({ by }) => by) }}
                          onDone={state.reload}
                        />
                      ) : null
                    }
                  />
                ))}
              </List>
            )}
            {canName ? (
              <p>
                <Link to="/doctor/cover">{t('doctor.cover.new')}</Link>
              </p>
            ) : null}
          </Panel>
        )
      }
    </CallResult>
  );
}
