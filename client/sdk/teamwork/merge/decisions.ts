/** The parts of a duplicate that a merge does not move by itself. */
import { readCustodians, readGuardians, readLimits, readCare, standing } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import { followState } from '../../network/ledger/follow-state.ts';
import { sharesOfRefusedStudies } from '../../chart/studies/consent.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { readCareLeft } from './carry-care.ts';
import type { Merge } from '../../records/duplicates/receipts.ts';
import type { MergeContext, MergeOptions, MergeResult } from './merge.ts';

type Left = MergeResult['left'];
type Decisions = NonNullable<MergeOptions['decisions']>;

const CHOICES = { shares: ['end', 'keep'], limits: ['copy', 'discard'], devices: ['disconnect', 'keep'] };

export async function readLeft(context: MergeContext, merge: Merge, options: CallOptions): Promise<Left> {
  const [{ client }, { duplicate, current }] = [context, merge];
  const [shares, studies, devices, rest] = await Promise.all([
    client.sharing.given(duplicate, options),
    sharesOfRefusedStudies(context, { survivor: current, current }, options),
    client.care.devices(duplicate, options),
    followState(
      client,
      (get, block) => {
        const { periods, bars } = readCareLeft(get, block, merge);
        const inCharge = [...readCustodians(get, duplicate), ...readGuardians(get, duplicate, block.timeMs)];
        return {
          teams: periods.map(({ period }) => period.team),
          people: [
            ...(readCare(get, duplicate).enrolment === null ? [duplicate] : []),
            ...inCharge.filter((id) => standing(get, current, id, block).scope !== 'full'),
          ],
          bars,
          hasLimits: Boolean(readLimits(get, duplicate)?.record),
        };
      },
      options,
    ),
  ]);
  return {
    ...rest,
    studies,
    shares: shares.filter(({ state }) => state === 'running'),
    devices: devices.flatMap(({ id, status }) => (status === 'revoked' ? [] : [id])),
  };
}

export const isNothingLeft = ({ hasLimits, ...lists }: Left): boolean =>
  !hasLimits && Object.values(lists).every(({ length }) => length === 0);

/** @throws ClientError `input-invalid`, before it changes anything */
export async function applyDecisions(
  context: MergeContext,
  merge: Merge,
  decisions: Decisions,
  options: CallOptions,
): Promise<void> {
  const [{ client }, { duplicate, current }] = [context, merge];
  const { shares, devices, hasLimits } = await readLeft(context, merge, options);
  const isNeeded = { shares: shares.length > 0, limits: hasLimits, devices: devices.length > 0 };
  for (const name of ['shares', 'limits', 'devices'] as const) {
    const choice = decisions[name];
    if (choice === undefined ? isNeeded[name] : !CHOICES[name].includes(choice))
      throw new ClientError('input-invalid', { what: `${name} must be ${CHOICES[name].join(' or ')}` });
  }
  if (hasLimits && decisions.limits === 'copy') {
    // Without the keys, the limits would read as the defaults.
    if ((await client.care.standing(duplicate, options)).scope !== 'full')
      throw errorFor('compartment-locked');
    const {
      limits,
      silenceHours,
      isSilenceChosen,
      saturationScale,
      settling = [],
    } = await client.alerts.limits(duplicate, options);
    await client.alerts.setLimits(
      current,
      {
        limits,
        settling,
        silenceHours: isSilenceChosen ? silenceHours : null,
        ...(saturationScale && { saturationScale }),
      },
      options,
    );
  }
  const [grant, ...others] = shares.flatMap(({ parts }) =>
    parts.flatMap(({ id, revokedHeight }) => (revokedHeight === null ? [id] : [])),
  );
  if (grant && decisions.shares === 'end') await client.sharing.revokeGrants(grant, { ...options, others });
  for (const device of decisions.devices === 'disconnect' ? devices : [])
    await client.care.revokeDevice(device, options);
}
