import { rmSync } from 'node:fs';
import { fromHex, toHex } from '#crypto';
import { CATEGORIES, PERIOD_ALL } from '#client/clinical';
import {
  deviceMonths,
  encodeEnrolmentCode,
  inviteDevice,
  readDeviceAnswer,
  readEnrolmentCode,
} from '#client/sdk';
import { EXIT, jsonLine, UsageError, type CommandArgs, type ExitCode } from '../command.ts';
import { connectPerson, fetchNodeIdAt, parseNodeOrigin } from '../connect.ts';
import { readSmallTextFile, writeNewPrivateFile } from '../files/small-file.ts';
import { loadNativeBackend } from '../native-backend.ts';
import type { Options } from '../options.ts';

export const MONTHS_DEFAULT = 12;
const MONTHS_MAX = 120;
const READINGS = ['vital-signs'];

/** Makes a one-time code for a gateway. */
export async function inviteGateway(args: CommandArgs): Promise<ExitCode> {
  const client = await connectPerson(args);
  const nodeUrl = parseNodeOrigin(args.options.requiredText('node'));
  const nodeId = await fetchNodeIdAt(nodeUrl, args.io.signal);
  const code = inviteDevice(await loadNativeBackend(), {
    patient: args.options.id('patient') ?? client.keys.id,
    chainId: client.chainId,
    nodeId: fromHex(nodeId),
    nodeUrl,
    nowMs: Date.now(),
  });
  const file = args.options.requiredPath('code');
  writeNewPrivateFile(file, `${encodeEnrolmentCode(code)}\n`);
  args.io.out(`the code is valid for one gateway until ${new Date(code.expiresAtMs).toISOString()}\n`);
  return EXIT.ok;
}

/** Enrols the gateway that answered, seals writer kits to it, and destroys the code. */
export async function admitGateway(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const client = await connectPerson(args);
  const codeFile = options.requiredPath('code');
  const code = readEnrolmentCode(readSmallTextFile(codeFile));
  const answer = readSmallTextFile(options.requiredPath('answer'));
  const nowMs = Date.now();
  const device = readDeviceAnswer(await loadNativeBackend(), { code, answer, nowMs });
  const count = options.integer('months', { min: 1, max: MONTHS_MAX }) ?? MONTHS_DEFAULT;
  const categories = categoriesOf(options);
  // Add the undated period for systems, whose records include undated resources such as a laboratory's
  // identity. Device readings never do.
  const isDevice = categories.every((name) => READINGS.includes(name));
  const months = [...deviceMonths(nowMs, count), ...(isDevice ? [] : [PERIOD_ALL])];
  const enrolled = await client.care.enrolDevice({ ...device, patient: code.patient, categories, months });
  rmSync(codeFile);
  io.out(jsonLine({ device: toHex(enrolled.device), height: enrolled.height, months: months.length }));
  return EXIT.ok;
}

/** @throws UsageError */
function categoriesOf(options: Options): readonly string[] {
  const names = options.text('categories')?.split(',');
  const known: readonly string[] = CATEGORIES;
  if (names?.every((name) => known.includes(name)) === false)
    throw new UsageError(`--categories takes ${CATEGORIES.join(',')}`);
  return names ?? READINGS;
}
