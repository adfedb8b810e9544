import { whoAre } from '../directory.ts';
import { actOnEmergency, emergencyLines } from '../emergencies.ts';
import { withClient } from '../rpc/with-client.ts';
import { activity } from './activity.ts';
import { eventPage } from './events.ts';
import { exportFile } from './export.ts';
import { verifyChain } from './verify-chain.ts';
import { countForProfessional } from '../task-counts.ts';

/** What an auditor's pages ask of the worker. */
export const auditorCalls = {
  /** How much waits for the person, by the page where it is. */
  'auditor.waiting': countForProfessional,
  'auditor.verify': withClient(verifyChain),
  'auditor.events': withClient(eventPage),
  'auditor.activity': withClient(activity),
  'auditor.emergencies': withClient((client, options, { limit }: { limit: number }) =>
    emergencyLines(client, { isEverywhere: true, limit }, options),
  ),
  'auditor.review': actOnEmergency,
  /** What the proxy of this node refused since it started: its own word. */
  'auditor.refusals': withClient(async (client, options) => {
    const refusals = await client.audit.refusals(options);
    const ids = refusals.flatMap(({ about }) => (about === null ? [] : [about.delegate, about.patient]));
    const who = await whoAre(client, ids, options);
    return refusals.map(({ about, ...one }) => ({
      ...one,
      about: about && { delegate: who(about.delegate), patient: who(about.patient) },
    }));
  }),
  'auditor.export': withClient(exportFile),
};
