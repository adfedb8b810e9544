import { equalBytes, toHex } from '#crypto';
import {
  ClientError,
  deviceMonths,
  encodeEnrolmentCode,
  inviteDevice,
  nearEndMs,
  readDeviceAnswer,
  type AppKind,
  type AppStatus,
  type EnrolmentCode,
} from '#client/sdk';
import { monthsBetween } from '#client/clinical';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimeAt } from '../block-times.ts';
import { ownChartAccess, patientChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { parseHexId } from '../directory.ts';
import type { WriteTarget } from '../record/resolve-access.ts';
import { readDevices, type DeviceReading } from './device-readings.ts';

export interface DeviceRow {
  id: string;
  status: string;
  registeredMs: number;
  categories: string[];
  /** The first and last month for which the device has kits; empty if this browser does not know. */
  months: string[];
  /** When those months end, if that is near or past. */
  endMs: number | undefined;
}

export type ConnectedApp =
  | { kind: 'connected'; app: AppKind; device: string; address: string }
  | { kind: 'unavailable' | 'refused' | 'full' };

/** The page does not wait longer for the gateway's status. */
const STATUS_TIMEOUT_MS = 8_000;
const EXTENSION_MONTHS = 12;

/** The last code shown. It is valid for one answer, and is lost when the worker ends. */
let invited: EnrolmentCode | undefined;

/** @throws ClientError `no-access` unless the caller may manage this patient's devices */
async function requireDeviceAccess(context: WorkerContext, whose?: WriteTarget): Promise<ChartAccess> {
  if (!whose?.patient) return ownChartAccess(context);
  const chart = patientChartAccess(context, whose.patient);
  const { acts } = await chart.client.care.standing(chart.patient, chart.options);
  if (!acts.has('devices')) throw new ClientError('no-access', { what: 'not in charge' });
  return chart;
}

export async function listDevices(context: WorkerContext, whose?: WriteTarget): Promise<DeviceRow[]> {
  const { client, patient, options } = await requireDeviceAccess(context, whose);
  await client.care.fetchKeys(patient, options);
  const plans = devicePlans(client, patient);
  const all = await client.care.devices(patient, options);
  const registeredMs = await Promise.all(
    all.map(({ registeredHeight }) => blockTimeAt(client, registeredHeight, options)),
  );
  return all.map(({ id, status }, i) => {
    const plan = plans.find(({ device }) => toHex(device) === toHex(id));
    const months = (plan?.months ?? []).filter((month) => month !== 'all').toSorted();
    const [first, last] = [months[0], months.at(-1)];
    return {
      id: toHex(id),
      status,
      registeredMs: registeredMs[i] ?? 0,
      categories: plan?.categories ?? [],
      months: first === undefined || last === undefined ? [] : [first, last],
      endMs: nearEndMs(months, Date.now()),
    };
  });
}

export const listDeviceReadings = async (
  context: WorkerContext,
  whose?: WriteTarget,
): Promise<DeviceReading[]> => await readDevices(await requireDeviceAccess(context, whose));

/** Creates a code to pass to the device by hand or camera. It is valid for half an hour. */
export async function createDeviceInvitation(
  context: WorkerContext,
  whose?: WriteTarget,
): Promise<{ code: string; expiresAtMs: number }> {
  const { client, patient } = await requireDeviceAccess(context, whose);
  const { backend, chainId, nodeId } = client;
  const nodeUrl = globalThis.location.origin;
  invited = inviteDevice(backend, { patient, chainId, nodeId, nodeUrl, nowMs: Date.now() });
  return { code: encodeEnrolmentCode(invited), expiresAtMs: invited.expiresAtMs };
}

/**
 * Accepts the device's answer. The device may then write these categories, but can neither open nor search.
 */
export async function completeDeviceEnrolment(
  context: WorkerContext,
  input: WriteTarget & { answer: string; categories: string[]; monthsAhead: number },
): Promise<{ device: string; height: number }> {
  const { client, patient, options } = await requireDeviceAccess(context, input);
  if (invited === undefined || !equalBytes(invited.patient, patient))
    throw new ClientError('input-invalid', { what: 'no code was shown' });
  const nowMs = Date.now();
  const answered = readDeviceAnswer(client.backend, { code: invited, answer: input.answer, nowMs });
  const months = deviceMonths(nowMs, Math.min(24, Math.max(1, Math.trunc(input.monthsAhead))));
  const { device, height } = await client.care.enrolDevice(
    { ...answered, patient, categories: input.categories, months },
    options,
  );
  invited = undefined;
  return { device: toHex(device), height };
}

/** `apps` is null if the institution has a gateway that does not answer. */
export async function getAppStatus(
  context: WorkerContext,
  whose?: WriteTarget,
): Promise<{ isOffered: boolean; apps: AppStatus[] | null }> {
  const { client, patient, options } = await requireDeviceAccess(context, whose);
  const gateway = await client.care.apps();
  if (!(await gateway.isOffered(options))) return { isOffered: false, apps: [] };
  const apps = await gateway
    .list(patient, { ...options, timeoutMs: STATUS_TIMEOUT_MS })
    .catch((error: unknown) => {
      if (error instanceof ClientError && error.code === 'timed-out') return undefined;
      throw error;
    });
  return { isOffered: true, apps: apps ?? null };
}

export async function connectApp(
  context: WorkerContext,
  input: WriteTarget & { app: AppKind },
): Promise<ConnectedApp> {
  const { client, patient, options } = await requireDeviceAccess(context, input);
  const outcome = await (await client.care.apps()).connect(patient, input.app, options);
  return outcome.kind === 'connected'
    ? { ...outcome, app: input.app, device: toHex(outcome.device) }
    : outcome;
}

/** Lets a device write for another year, and also the readings that have waited since its months ended. */
export async function extendDevice(
  context: WorkerContext,
  input: WriteTarget & { device: string },
): Promise<{ height: number }> {
  const { client, patient, options } = await requireDeviceAccess(context, input);
  await client.care.fetchKeys(patient, options);
  const plan = devicePlans(client, patient).find(({ device }) => toHex(device) === input.device);
  if (plan === undefined) throw new ClientError('not-found', { what: 'device' });
  const { undated = [], dated = [] } = Object.groupBy(plan.months, (month) =>
    month === 'all' ? 'undated' : 'dated',
  );
  const span = [...dated.toSorted().slice(-1), ...deviceMonths(Date.now(), EXTENSION_MONTHS)].toSorted();
  const months = [...monthsBetween(span[0] ?? '', span.at(-1) ?? ''), ...undated];
  const { height } = await client.care.giveKits(patient, { ...plan, months }, options);
  return { height };
}

/** Counts those of the devices whose months are ending. Keys that do not open must not hide the patient's other tasks. */
export async function countEnding(
  { client, patient, options }: ChartAccess,
  ids: readonly Uint8Array[],
): Promise<number> {
  await client.care.fetchKeys(patient, options).catch((error: unknown) => {
    if (!(error instanceof ClientError)) throw error;
  });
  return devicePlans(client, patient).filter(
    ({ device, months }) =>
      ids.some((id) => equalBytes(id, device)) && nearEndMs(months, Date.now()) !== undefined,
  ).length;
}

export const revokeDevice = transaction(({ client, options }, input: { device: string }) =>
  client.care.revokeDevice(parseHexId(input.device), options),
);

const devicePlans = ({ vault }: ChartAccess['client'], patient: Uint8Array) =>
  vault.keyrings.find((keyring) => equalBytes(keyring.patient, patient))?.devices ?? [];
