import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { setTimeout as delay } from 'node:timers/promises';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import {
  Gateway,
  openGatewayEnrolment,
  runGatewayLoad,
  SourceSecrets,
  type GatewayLoadReport,
} from '#client/gateway';
import { seriesOf } from '#client/clinical';
import { streamKey } from '../../../client/gateway/upload/stream.ts';
import { DEVNET_GATEWAY_PASSPHRASE, GatewayDevnet } from '../../e2e/support/gateway-devnet.ts';

/**
 * Measures readings per second through a gateway and four local institutions, and the delay of a reading from
 * the sensor to the block and to a doctor's screen. The doctor's client repeatedly searches for one
 * wearable's new records, verifies the result and opens them.
 *
 * `node tests/bench/client/gateway-throughput.ts [--seconds 60] [--hz 1] [--segment-seconds 5] [--wearables
 * 1,10,50]`
 *
 * Both delays include the wait for the segment. The ratio of committed to offered readings shows whether the
 * load is sustained.
 */
const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '60' },
    hz: { type: 'string', default: '1' },
    'segment-seconds': { type: 'string', default: '5' },
    wearables: { type: 'string', default: '1,10,50' },
  },
});
const [seconds, hz, segmentSeconds] = [
  Number(values.seconds),
  Number(values.hz),
  Number(values['segment-seconds']),
];
/** Ensures that a one-minute run ends within four minutes. */
const DRAIN_MS_MAX = 100_000;
/** The polling interval of the doctor's client. */
const LOOK_EVERY_MS = 250;
const WATCHED = 'wearable-001';

interface Row {
  wearables: number;
  load: GatewayLoadReport;
  committed: number;
  committedPerSecond: number;
  delayMs: { p50: number; p95: number };
  screenMs: { p50: number; p95: number };
  objects: number;
  cpuSeconds: number;
}

const quantiles = (times: readonly number[]): { p50: number; p95: number } => {
  const ordered = times.toSorted((a, b) => a - b);
  const at = (share: number): number => ordered[Math.floor((ordered.length - 1) * share)] ?? 0;
  return { p50: at(0.5), p95: at(0.95) };
};

/** The gateway later merges provisional segments into a new record, so a reading counts only the first time that it appears. */
const isFirst = (seen: Set<string>, reading: string): boolean => seen.size < seen.add(reading).size;

/** A doctor's client that shows one wearable, and records how old each reading was when it was opened. */
class Screen {
  readonly seen = new Set<string>();
  delays: number[] = [];
  readonly #readings = new Set<string>();
  readonly #doctor: PhrClient;
  readonly #patient: Uint8Array;

  constructor(doctor: PhrClient, patient: Uint8Array) {
    this.#doctor = doctor;
    this.#patient = patient;
  }

  async look(): Promise<void> {
    const months = [new Date().toISOString().slice(0, 7)];
    const selection = { patient: this.#patient, categories: ['vital-signs'], months };
    const { hits } = await this.#doctor.records.search({ ...selection, keywords: `source:${WATCHED}` });
    const fresh = hits.filter(({ recordId }) => !this.seen.has(toHex(recordId)));
    const opened = await this.#doctor.records.openAll(fresh);
    const now = Date.now();
    for (const { hit, resource } of opened) {
      const recordId = toHex(hit.recordId);
      const parsed: unknown = JSON.parse(new TextDecoder().decode(resource));
      const record = { recordId, writer: toHex(hit.writer), isAmended: false, resource: parsed };
      for (const { readings } of seriesOf([record]))
        for (const { timeMs, value } of readings)
          if (isFirst(this.#readings, `${timeMs} ${value}`)) this.delays.push(now - timeMs);
      this.seen.add(recordId);
    }
  }
}

const devnet = await GatewayDevnet.open('bench-gateway', 27_000);
try {
  await devnet.enrolGateway();
  const init = { backend: devnet.backend, directory: devnet.home, passphrase: DEVNET_GATEWAY_PASSPHRASE };
  const enrolment = await openGatewayEnrolment(init);
  const secrets = new SourceSecrets(enrolment.keys.root);
  const screen = new Screen(await devnet.admitDoctor(), devnet.maria.keys.id);
  const watched = new Set<string>();
  const counted = new Set<string>();
  let delays: number[] = [];
  let objects = 0;
  const gateway = new Gateway({
    enrolments: [enrolment],
    backend: devnet.backend,
    port: devnet.gatewayPort,
    segmentMs: segmentSeconds * 1000,
    onAnchored: (anchored) => {
      const now = Date.now();
      objects += anchored.length;
      for (const { object, recordId } of anchored)
        if (object.stream.source === WATCHED) watched.add(toHex(recordId));
      for (const { object } of anchored)
        for (const { timeMs } of object.samples)
          if (isFirst(counted, `${streamKey(object.stream)} ${timeMs}`)) delays.push(now - timeMs);
    },
  });
  await gateway.start();
  const measure = async (wearables: number): Promise<Row> => {
    delays = [];
    screen.delays = [];
    objects = 0;
    const over = new AbortController();
    const endMs = performance.now() + seconds * 1000 + DRAIN_MS_MAX;
    const looking = (async () => {
      while (!over.signal.aborted || (screen.seen.size < watched.size && performance.now() < endMs)) {
        await screen.look();
        await delay(LOOK_EVERY_MS);
      }
    })();
    const cpu = process.cpuUsage();
    const begun = performance.now();
    const load = await runGatewayLoad({
      wearables,
      hz,
      seconds,
      seed: 1,
      url: devnet.url,
      startMs: Date.now(),
      secretOf: (source) => secrets.secretOf(source),
      signal: new AbortController().signal,
    });
    while (delays.length < load.accepted && performance.now() < endMs) await delay(50);
    const committedPerSecond = (delays.length * 1000) / (performance.now() - begun);
    over.abort();
    await looking;
    const { user, system } = process.cpuUsage(cpu);
    return {
      wearables,
      load,
      committed: delays.length,
      committedPerSecond,
      delayMs: quantiles(delays),
      screenMs: quantiles(screen.delays),
      objects,
      cpuSeconds: (user + system) / 1e6,
    };
  };
  console.log(
    `${seconds} s at ${hz} Hz, segments of ${segmentSeconds} s, load before ${loadavg()[0]?.toFixed(1)}`,
  );
  console.log(
    '| wearables | committed | readings/s | objects | accepted p50 / p95 (ms) | sensor to block p50 / p95 (s) | to the screen p50 / p95 (s) | CPU of gateway, load and doctor (s) | load |',
  );
  console.log(`|${' --- |'.repeat(9)}`);
  for (const wearables of values.wearables.split(',').map(Number)) {
    const { load, committed, committedPerSecond, delayMs, screenMs, cpuSeconds, ...row } =
      await measure(wearables);
    const pair = ({ p50, p95 }: { p50: number; p95: number }, unit: number, digits: number): string =>
      `${(p50 / unit).toFixed(digits)} / ${(p95 / unit).toFixed(digits)}`;
    const cells = [
      wearables,
      `${committed} of ${load.sent}`,
      committedPerSecond.toFixed(1),
      row.objects,
      pair(load.answerMs, 1, 0),
      pair(delayMs, 1000, 1),
      pair(screenMs, 1000, 1),
      cpuSeconds.toFixed(1),
      loadavg()[0]?.toFixed(1),
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }
  await gateway.stop();
} finally {
  await devnet.close();
}
process.exit();
