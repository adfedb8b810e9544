/**
 * An imported Patient is served with the desk's numbers, which are stored in the account's own Patient. An update that changes
 * them therefore writes a version of both. An update without a desk number leaves the stored one.
 */
import { objectsOf, type JsonObject, type Resource } from '#client/clinical';
import { DESK_SYSTEM } from '#client/sdk';
import { buildResourceView, newestResource } from '../account/resource-view.ts';
import { canonicalJson } from '../format/exact-json.ts';
import type { PlannedWrite } from './write-plan.ts';

const isDeskNumber = ({ system }: JsonObject): boolean => system === DESK_SYSTEM;

export function withDeskCorrection(write: PlannedWrite): PlannedWrite[] {
  const { patient, place, resource, current } = write;
  const kept = current?.deskRecord;
  if (kept === undefined || !write.isNeeded) return [write];
  const own = newestResource(kept);
  const [sent, stored] = [resource, own].map(({ identifier }) => objectsOf(identifier).filter(isDeskNumber));
  if (!sent?.length || canonicalJson(sent) === canonicalJson(stored))
    return [{ ...write, resource: withDeskNumbers(resource, []) }];
  const correction = {
    patient,
    place,
    resource: withDeskNumbers(own, sent),
    current: buildResourceView({ patient, key: `Patient/${kept.id}`, kept }),
    isNeeded: true,
  };
  return [{ ...write, resource: withDeskNumbers(resource, []) }, correction];
}

function withDeskNumbers(
  { identifier: before, ...rest }: Resource,
  numbers: readonly JsonObject[],
): Resource {
  const identifier = [...objectsOf(before).filter((one) => !isDeskNumber(one)), ...numbers];
  return identifier.length === 0 ? rest : { ...rest, identifier };
}
