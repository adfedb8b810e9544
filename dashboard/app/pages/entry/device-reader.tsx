/** "Read from my device". It only fills in the form, so a person sees every value before it is saved. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { TimedReading } from '#client/clinical';
import { Button, CheckboxesField, Notice } from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { minuteText, numberText } from '../../i18n/format.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { session } from '../../state/session.ts';
import { deviceFields, MANUAL_MEASURES } from './observation-fields.ts';
import { listenToDevice, webBluetooth } from './web-bluetooth.ts';

export type StoredReading = TimedReading & { readonly isChosen?: boolean };

const READINGS_MAX = 256;
/** Time for which readings are collected before any is used, so that a device's memory is seen as a whole. */
const SETTLE_MS = 1_500;

interface DeviceReaderProps {
  /** Whether the device goes from patient to patient. Its stored readings are then never offered. */
  isShared: boolean;
  stored: readonly StoredReading[];
  onStored: (all: StoredReading[]) => void;
  onReading: (values: TimedReading['values'], timeMs: number) => void;
}

interface Progress {
  state: 'idle' | 'connecting' | 'waiting' | 'filled' | 'ended' | 'failed';
  warnings?: TimedReading['warnings'];
  /** The last reading of a shared device, if it was not taken on request. */
  left?: TimedReading | undefined;
}

export function DeviceReader(props: DeviceReaderProps) {
  const { state, warnings = [], left, start, stop, fill } = useDevice(props);
  if (webBluetooth() === undefined) return null;
  const isOpen = state === 'connecting' || state === 'waiting';
  return (
    <div class="stack">
      <div>
        <Button kind="secondary" onClick={isOpen ? stop : start}>
          {t(isOpen ? 'bluetooth.stop' : 'bluetooth.read')}
        </Button>
      </div>
      <div role="status" class="stack">
        <p class="hint">{t(`bluetooth.state.${state}`)}</p>
        {warnings.length === 0 ? null : <Notice tone="wait" text={warningText(warnings)} />}
        {left === undefined ? null : <LeftReading reading={left} onConfirm={fill} />}
      </div>
    </div>
  );
}

/** Lets a clinician confirm a reading that may have been taken just now. */
function LeftReading(props: { reading: TimedReading; onConfirm: (reading: TimedReading) => void }) {
  const { reading, onConfirm } = props;
  const { age, timeMs, arrivalMs } = reading;
  if (age === 'stored' && arrivalMs === undefined) return <Notice text={t('bluetooth.ignored')} />;
  return (
    <Notice title={valuesText(reading)} text={detailsText(reading, '')}>
      {arrivalMs === undefined ? null : <p>{t('bluetooth.clock')}</p>}
      <Button kind="secondary" onClick={() => onConfirm({ ...reading, timeMs: arrivalMs ?? timeMs })}>
        {t('bluetooth.recent')}
      </Button>
    </Notice>
  );
}

function useDevice(props: DeviceReaderProps) {
  const [progress, setProgress] = useState<Progress>({ state: 'idle' });
  const update = (part: Partial<Progress>): void => setProgress((last) => ({ ...last, ...part }));
  const latest = useRef(props);
  latest.current = props;
  const connection = useRef<AbortController>(undefined);
  const end = (next: Progress): void => {
    connection.current?.abort();
    setProgress(next);
  };
  const stop = (): void => end({ state: 'idle' });
  // The next measurement may be another patient's, so filling in, locking and closing the form all disconnect.
  useEffect(() => stop, [session.value.kind]);
  const fill = ({ values, timeMs = Date.now(), warnings }: TimedReading): void => {
    end({ state: 'filled', warnings });
    latest.current.onReading(values, timeMs);
  };
  const take = (received: readonly TimedReading[]): void => {
    const { isShared, stored, onStored } = latest.current;
    const { live, others } = sortReadings(received, isShared);
    if (!isShared && others.length > 0) onStored(distinct([...stored, ...others]).slice(-READINGS_MAX));
    if (live) return fill(live);
    const isInvalid = received.some(({ values }) => Object.keys(values).length === 0);
    // After a failed measurement, the last valid one is the previous patient's.
    const last = isShared && !isInvalid ? others.at(-1) : undefined;
    // Old readings that arrive together come from the device's memory, even after a pause.
    const isMemory = last?.age === 'stored' && others.length > 1;
    update({
      warnings: isInvalid ? ['invalid'] : [],
      left: isMemory ? { ...last, arrivalMs: undefined } : last,
    });
  };
  const start = (): void => {
    end({ state: 'connecting' });
    const { signal } = (connection.current = new AbortController());
    const received: TimedReading[] = [];
    const onReading = (reading: TimedReading): void => {
      if (received.length === 0)
        window.setTimeout(() => signal.aborted || take(received.splice(0)), SETTLE_MS);
      if (received.push(reading) > READINGS_MAX) received.shift();
    };
    listenToDevice({ signal, onReading, onDisconnected: () => update({ state: 'ended' }) }).then(
      (isChosen) => signal.aborted || update({ state: isChosen ? 'waiting' : 'idle' }),
      () => signal.aborted || received.length > 0 || end({ state: 'failed' }),
    );
  };
  return { ...progress, start, stop, fill };
}

const distinct = <T extends TimedReading>(readings: readonly T[]): T[] =>
  [
    ...Map.groupBy(readings, ({ values, clockMs, user }) => JSON.stringify([values, clockMs, user])).values(),
  ].flatMap((same) => same.slice(0, 1));

/** Finds the reading that was taken on request. The others are returned oldest first. */
function sortReadings(
  received: readonly TimedReading[],
  isShared: boolean,
): {
  live: TimedReading | undefined;
  others: TimedReading[];
} {
  const valid = distinct(received.filter(({ values }) => Object.keys(values).length > 0));
  // A cuff cannot measure twice in a moment, so several readings without a time come from its memory.
  const untimed = valid.filter(
    ({ clockMs, values }) => clockMs === undefined && values.temperature === undefined,
  );
  const all = valid
    .map((one): TimedReading =>
      untimed.length > 1 && untimed.includes(one) ? { ...one, timeMs: undefined, age: 'stored' } : one,
    )
    .toSorted((a, b) => (a.timeMs ?? 0) - (b.timeMs ?? 0));
  // A device without a clock sends what it displays. On a ward, that may still be the last patient's reading.
  const live = all.findLast(
    ({ age, clockMs }) => age === 'live' || (age === 'recent' && clockMs === undefined && !isShared),
  );
  return { live, others: all.filter((one) => one !== live) };
}

/** The readings from a device's memory. None is saved unless the person selects it. */
export function StoredReadings(props: {
  readings: readonly StoredReading[];
  onChange: (all: StoredReading[]) => void;
}) {
  const { readings, onChange } = props;
  if (readings.length === 0) return null;
  return (
    <CheckboxesField
      name="stored"
      label={t('bluetooth.stored')}
      hint={t('bluetooth.stored.hint')}
      choices={readings
        .map((one, i) => ({
          value: String(i),
          label: valuesText(one),
          hint: detailsText(one),
          disabled: one.timeMs === undefined,
        }))
        .toReversed()}
      values={readings.flatMap(({ isChosen }, i) => (isChosen ? String(i) : []))}
      onChange={(chosen) =>
        onChange(readings.map((one, i) => ({ ...one, isChosen: chosen.includes(String(i)) })))
      }
    />
  );
}

function valuesText({ values }: TimedReading): string {
  const fields = deviceFields(values);
  return listText(
    MANUAL_MEASURES.filter(({ field }) => field in fields).map(({ field, code, unit }) =>
      listText([measurementName(code), numberText(Number(fields[field])), currentLocale().unit(unit)], ' '),
    ),
  );
}

const warningText = (warnings: TimedReading['warnings']): string =>
  listText(
    warnings.map((one) => t(`bluetooth.warning.${one}`)),
    ' ',
  );

const detailsText = ({ timeMs, user, warnings }: TimedReading, noTime = t('bluetooth.no-time')): string =>
  listText(
    [
      timeMs === undefined ? noTime : minuteText(timeMs),
      user === undefined ? '' : t('bluetooth.user', { user }),
      warningText(warnings),
    ].filter(Boolean),
    '; ',
  );
