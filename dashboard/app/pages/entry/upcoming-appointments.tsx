import { Link, Literal, Loading, Panel, Tag } from '../../design/index.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { AppointmentView, UnavailableAppointment } from '../../worker/entry/appointments.ts';
import { dateText, dayText, minuteText, partialDateText } from '../../i18n/format.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { formPath } from '../record/chart-location.ts';

interface AppointmentsProps {
  /** The path of the record's pages. */
  base: string;
  /** False when the reader may be missing records. */
  isComplete: boolean;
  /**
   * Shows a load failure here. Set it if nothing else on the page would explain why the record does not open.
   */
  isAlone?: boolean;
}

/** Upcoming appointments, with a link to add one. `patient` is a hex id, empty for the user's own record. */
export function UpcomingAppointments({ patient, ...props }: AppointmentsProps & { patient: string }) {
  return <AppointmentsPanel {...props} state={useCall('contact.listUpcomingAppointments', { patient })} />;
}

export function AppointmentsPanel(
  props: AppointmentsProps & { state: CallState<(AppointmentView | UnavailableAppointment)[]> },
) {
  const { state, base, isComplete, isAlone = false } = props;
  if (state.kind === 'failed' && (isAlone || state.error.code === 'unreachable'))
    return <CallResult state={state}>{() => null}</CallResult>;
  if (state.kind === 'loading') return <Loading />;
  if (state.kind !== 'ready') return null;
  const title = formatPhrase({ word: 'section.appointments' });
  const add = (
    <Link to={formPath(base, 'appointment')} label={`${t('clinical.add')}: ${title}`}>
      {t('clinical.add')}
    </Link>
  );
  const known = state.value.filter((one) => 'start' in one);
  const isWhole = known.length === state.value.length;
  if (known.length === 0)
    return (
      <Panel title={title} icon="appointment" actions={add}>
        <p class="soft">{t(isComplete && isWhole ? 'clinical.ahead.none' : 'clinical.ahead.unknown')}</p>
      </Panel>
    );
  // Cancelled appointments come last.
  const rows = known.toSorted((one, other) => Number(one.isOff) - Number(other.isOff));
  return (
    <Panel title={title} icon="appointment" actions={add}>
      <ul class="lines">
        {rows.map((one) => (
          <Appointment key={one.id} one={one} base={base} />
        ))}
      </ul>
      {isWhole ? null : <p class="soft">{t('clinical.partial')}</p>}
    </Panel>
  );
}

function Appointment({ one, base }: { one: AppointmentView; base: string }) {
  const { id, what, aside, status, isOff, start } = one;
  const startMs = Date.parse(start);
  // A date without a time is the same everywhere; a time is shown in the user's zone.
  const when =
    start.length > 10
      ? minuteText(startMs).replace(dateText(startMs), dayText(startMs))
      : partialDateText(start);
  const Head = isOff ? 's' : 'span';
  return (
    <li>
      <a class="line-title" href={`${base}/records/${id}`}>
        <Head>
          <Literal>{when}</Literal>: {formatPhrase(what)}
        </Head>
      </a>
      <span class="line-end">{status === '' ? null : <Tag>{formatPhrase(status)}</Tag>}</span>
      <span class="line-facts">{formatPhrase(aside)}</span>
    </li>
  );
}
