import { equalBytes, toHex } from '#crypto';
import {
  ClientError,
  encodeEnrolmentCode,
  inviteDevice,
  readDeviceAnswer,
  type EnrolmentCode,
} from '#client/sdk';
import { monthsBetween } from '#client/clinical';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimeAt } from '../block-times.ts';
import { ownChartAccess, patientChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { parseHexId } from '../directory.ts';
import type { WriteTarget } from '../record/resolve-access.ts';

export interface DeviceRow {
  id: string;
  status: string;
  registeredMs: number;
  categories: string[];
  /** The first and last month for which the device has kits; empty if this browser does not know. */
  months: string[];
}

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
  const plans =
    client.vault.keyrings.find((keyring) => toHex(keyring.patient) === toHex(patient))?.devices ?? [];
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
    };
  });
}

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
  const month = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 7);
  const ahead = Math.min(24, Math.max(1, Math.trunc(input.monthsAhead)));
  const now = new Date(nowMs);
  const last = Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + ahead, 1);
  const months = monthsBetween(month(nowMs), month(last));
  const { device, height } = await client.care.enrolDevice(
    { ...answered, patient, categories: input.categories, months },
    options,
  );
  invited = undefined;
  return { device: toHex(device), height };
}

export const revokeDevice = transaction(({ client, options }, { device }: { device: string }) =>
  client.care.revokeDevice(parseHexId(device), options),
);
