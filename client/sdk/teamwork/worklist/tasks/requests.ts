/** Puts the open requests for access on the worklist of every doctor who may answer them. */
import { fromHex, toHex } from '#crypto';
import { readItem, readRequest, standing, type GrantRequest } from '#consensus/ledger';
import { reuse } from '../../../reading/cache/reuse.ts';
import { followState } from '../../../network/ledger/follow-state.ts';
import { isRequestFor } from '../../../records/sharing/answerers.ts';
import { mapConcurrently } from '../../../network/transport/concurrency.ts';
import { tolerateFailure } from '../../../network/transport/tolerate-failure.ts';
import type { CarePatient } from '../care-index.ts';
import type { WorkRun, WorkSource } from '../source.ts';
import type { TaskItem } from './items.ts';
import { nameSubjects, taskSubject } from './subjects.ts';

const READS_CONCURRENT = 128;

export const openRequests: WorkSource = {
  async find(run) {
    const entries = run.charts.flatMap(({ entry, isReadable }) =>
      isReadable && entry && (entry.facts.requests ?? 0) > (entry.answeredRequests ?? 0) ? entry : [],
    );
    const read = (entry: CarePatient): Promise<GrantRequest[] | undefined> =>
      reuse(run.client, { name: `requests ${entry.id}`, mark: JSON.stringify(entry.facts) }, () =>
        readOpenRequests(run, entry),
      ).catch(tolerateFailure(run.options));
    const found = await mapConcurrently(entries, read, READS_CONCURRENT);
    return {
      items: entries.flatMap((entry, i) =>
        (found[i] ?? []).map((request): TaskItem => ({
          ...taskSubject(entry),
          kind: 'request',
          id: `request/${toHex(request.id)}`,
          text: 'Request for access to the record',
          timeMs: request.timeMs,
          isUrgent: false,
          request,
        })),
      ),
      unchecked: entries.flatMap((entry, i) => (found[i] ? [] : { ...taskSubject(entry), reason: 'failed' })),
    };
  },
};

async function readOpenRequests(run: WorkRun, entry: CarePatient): Promise<GrantRequest[]> {
  const { client, index, options } = run;
  const [patient, first, count] = [fromHex(entry.id), entry.answeredRequests ?? 0, entry.facts.requests ?? 0];
  const { firstOpen, mine } = await followState(
    client,
    (get, block) => {
      const all = Array.from({ length: count - first }, (_, i) => {
        const id = readItem(get, 'requests-of', patient, first + i);
        return id && readRequest(get, id);
      });
      // Earlier releases stopped listing a request when its doctor left.
      const isBacklog = ({ to, timeMs }: GrantRequest): boolean =>
        timeMs < index.startMs && standing(get, patient, to, block).grounds.length === 0;
      return {
        firstOpen: all.findIndex((one) => (one?.status ?? 'open') === 'open'),
        mine: all.flatMap((one) =>
          one?.status === 'open' && isRequestFor(get, one, client.keys.id, block) && !isBacklog(one)
            ? one
            : [],
        ),
      };
    },
    { ...options, known: index.known },
  );
  if (mine.length > 0) await nameSubjects(run, [entry]);
  if (firstOpen !== 0) {
    entry.answeredRequests = firstOpen < 0 ? count : first + firstOpen;
    index.save(1);
  }
  return mine;
}
