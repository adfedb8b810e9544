/** Checks that every open item of a patient in care is on somebody's worklist, and no closed one on anybody's. */
import { equalBytes, toHex } from '#crypto';
import type { WorkItem } from '#client/sdk';
import { PEOPLE } from '../cast.ts';
import type { Model } from '../model.ts';
import type { World } from '../world.ts';
import { must, mustWork } from './failure.ts';

export async function checkOpenWork(world: World, model: Model, device: string): Promise<void> {
  const carers = PEOPLE.filter((name) => model.isCarer(name));
  const items: WorkItem[] = [];
  for (const name of carers) {
    const client = await (device === 'new' ? world.fresh(name) : world.as(name));
    const list = await mustWork(client.worklist.list(), 'a worklist does not open');
    const hers = list.items.filter(({ patient }) => equalBytes(patient, world.patient));
    items.push(...hers);
    if (model.isBehind(name)) continue;
    must(list.complete, 'a worklist is incomplete', `${name}: ${list.unchecked[0]?.reason}`);
    const hasMessage = hers.some(({ kind }) => kind === 'message');
    if (model.answersMessages(name) && !model.isClosed)
      must(
        hasMessage === model.isMessageWaiting,
        `a message is ${hasMessage ? 'still' : 'not'} listed`,
        name,
      );
  }

  const listed = new Set(
    items.flatMap((item) =>
      item.kind === 'urgent-value' || item.kind === 'results' ? item.records.map((id) => toHex(id)) : [],
    ),
  );
  const hasAllKeys = !carers.some((name) => model.isBehind(name));
  for (const { kind, token, rules, isGone, isAcknowledged } of model.entries) {
    // Results from before version 6 may have left the list by age, and the update does not bring them back.
    if (kind !== 'urgent' && (kind !== 'abnormal' || rules < 6)) continue;
    const isListed = listed.has(toHex(world.written.get(token)!.recordId));
    if (isGone || isAcknowledged) must(!isListed, 'a closed item is still on a worklist', token);
    // docs/reference/ALERTS.md: before version 5, a team's check "starts seven days back".
    else must(isListed || !hasAllKeys || rules < 5, `an open ${kind} result is on nobody's worklist`, token);
  }
}
