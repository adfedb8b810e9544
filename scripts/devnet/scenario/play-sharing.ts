import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { ClientError } from '#client/sdk';
import { bankAccess, convert } from '../actor/proxy-requests.ts';
import type { ScenarioContext } from './play-clinic.ts';
import { listedPatient } from './clinic-people.ts';
import type { PlannedGrant } from './clinic-plan.ts';

/**
 * Creates grants, some of them in answer to requests. Delegates open some records, and one grant is revoked.
 */
export async function playGrants(context: ScenarioContext): Promise<void> {
  await Promise.all(context.plan.grants.map((grant) => playGrant(context, grant)));
}

async function playGrant(context: ScenarioContext, planned: PlannedGrant): Promise<void> {
  const { cast, plan, signal } = context;
  const [patient, delegate] = [cast.id(planned.patient), cast.id(planned.delegate)];
  const issuer = cast.client(planned.issuer);
  let answering = {};
  if (planned.message !== null) {
    const asked = { patient, to: cast.id(planned.issuer), message: planned.message };
    const { request, height } = await cast.client(planned.delegate).sharing.requestAccess(asked, { signal });
    await cast.waitForHeight(planned.issuer, height, signal);
    answering = { request };
  }
  const { categories, months, include, purpose, days, opens } = planned;
  // Count from the plan's day, so that the expiry date is the same for everybody.
  const expiresAtMs = plan.endMs + days * DAY_MS;
  const terms = { delegate, categories, months, ...include, purpose, expiresAtMs, ...answering };
  const { grant, height } = await issuer.chart({ patient }).share(terms, { signal });
  await cast.waitForHeight(planned.delegate, height, signal);
  if (opens > 0) {
    const reader = cast.client(planned.delegate);
    const { hits } = await reader.sharing.search({ grant, keywords: '*', limit: opens }, { signal });
    await reader.sharing.openShared({ grant, hits: hits.slice(0, opens) }, { signal });
  }
  if (planned.revoked) await tryTooLate(context, planned, grant);
}

/**
 * Revokes a grant while the delegate's access request is unanswered. From that block on, every proxy refuses
 * the request and reports the refusal to the auditor.
 */
async function tryTooLate(
  { cast, signal }: ScenarioContext,
  planned: PlannedGrant,
  grant: Uint8Array,
): Promise<void> {
  const delegate = cast.session(planned.delegate);
  const { hits } = await delegate.client().sharing.search({ grant, keywords: '*' });
  const asked = await bankAccess(delegate.client(), grant, hits.slice(0, 1));
  await cast.waitForHeight(planned.issuer, asked.height, signal);
  const { height } = await cast.client(planned.issuer).sharing.revoke(grant, { signal });
  await cast.waitForHeight(planned.delegate, height, signal);
  await convert(delegate, asked.access).catch((error: unknown) => {
    // The expected outcome is that too few proxies answer.
    if (!(error instanceof ClientError)) throw error;
  });
}

/** Creates pending requests and one refused request. */
export async function playRequests(context: ScenarioContext): Promise<void> {
  const { cast, plan, signal } = context;
  // Each requester's requests run in sequence, since only one request per patient can be open.
  const byAsker = Map.groupBy(plan.requests, ({ from }) => from);
  await Promise.all(
    [...byAsker].map(async ([from, requests]) => {
      for (const { patient, to, message, refusal } of requests) {
        const asked = { patient: cast.id(patient), to: cast.id(to), message };
        const { request, height } = await cast.client(from).sharing.requestAccess(asked, { signal });
        if (refusal === null) continue;
        await cast.waitForHeight(to, height, signal);
        const asker = cast.client(to);
        const found = (await asker.sharing.requests({ signal })).find(
          ({ id }) => id.join() === request.join(),
        );
        if (found !== undefined) await asker.sharing.refuseRequest(found, refusal, { signal });
      }
    }),
  );
  await noteNames(context);
}

/**
 * Stores patient names encrypted for each requesting doctor, as the page does, because a request does not
 * contain the name.
 */
async function noteNames({ cast, plan, signal }: ScenarioContext): Promise<void> {
  const doctors = plan.people.filter(({ role }) => role === 'doctor');
  await Promise.all(
    doctors.map(async ({ account }) => {
      const asked = plan.requests.filter(({ from }) => from === account);
      if (asked.length === 0) return;
      const view = asked.map(({ patient }) => [toHex(cast.id(patient)), listedPatient(patient)]);
      const kept = utf8(JSON.stringify({ view, keptAtMs: Date.now() }));
      await cast.client(account).account.keepView('asked 1', kept, { signal });
    }),
  );
}
