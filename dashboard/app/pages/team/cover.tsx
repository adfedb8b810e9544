import { Link, List, ListRow, Literal, Panel } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { ConfirmButton } from './confirm-button.tsx';

/** The chart's list of covering doctors. */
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
                {rows.map(({ id, by, name, untilMs, canEnd }) => (
                  <ListRow
                    key={`${id}/${by}`}
                    title={<Literal>{personNameText(name, id)}</Literal>}
                    detail={t('team.cover.until', { date: dateText(untilMs) })}
                    action={
                      canEnd ? (
                        <ConfirmButton
                          action="end-cover"
                          subject={{ id, name }}
                          call="team.endCover"
                          input={{
                            patient,
                            doctor: id,
                            seen: rows.flatMap((row) => (row.id === id ? row.by : [])),
                          }}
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
