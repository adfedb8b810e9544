import type { MedicineVersion, Phrase, Resource } from '#client/clinical';
import type { ChartAuthor } from '../../reading/entries/entry.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import type { PatientName } from '../teams/patient-name.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';

/** One thing that somebody else did in a chart. */
export interface NewsItem {
  /** `entry` is somebody else's version of another entry that the patient wrote. Only the list of one chart has it. */
  readonly kind: 'medicine' | 'allergy' | 'directive' | 'document' | 'note' | 'entry' | 'acknowledgement';
  /** `proposed` is a patient's or guardian's version that stands beside a clinician's entry. */
  readonly action: 'added' | 'changed' | 'imported' | 'proposed';
  /** The id of the record, for `chart.history`. */
  readonly id: Uint8Array;
  readonly resource: Resource;
  /** The signer of the record or of the acknowledgement. */
  readonly author: ChartAuthor | undefined;
  /** When the network committed it. */
  readonly timeMs: number;
  /** Whether a newer version has replaced it since. */
  readonly isReplaced: boolean;
  /** The entry in one English line. */
  readonly text: string;
  /** @internal The same line, for any language. */
  readonly phrase: readonly [head: Phrase, value: Phrase];
  /** @internal The chart's line for a medicine. */
  readonly medicine?: MedicineVersion | undefined;
}

/** The changes to one chart, newest first. */
export interface ChartNews {
  readonly patient: Uint8Array;
  /** Only a clinician's list names the patients. */
  readonly person?: PatientName;
  /** The share through which a treating colleague reads this chart. */
  readonly grant?: Uint8Array;
  readonly items: readonly NewsItem[];
  /** The number of further changes: one writer made very many, or a record is malformed. */
  readonly omitted: number;
  /** Why changes may be missing. After `failed`, the chart stays listed until it has been read. */
  readonly gap?: 'keys-missing' | 'failed';
}

/** The answer of `news.list`. It means "nothing changed" only without `charts` and `remaining`. */
export interface NewsList {
  /** The chart that was asked for; undefined for a clinician's list. */
  readonly patient: Uint8Array | undefined;
  readonly charts: readonly ChartNews[];
  /** The number of changed charts that were not searched. Pass a `limit` to search them. */
  readonly remaining: number;
  /** Set until something is marked as seen: the block time at which the list begins. */
  readonly sinceMs: number | undefined;
  /** The block time at which the list ends. */
  readonly untilMs: number;
}

/** The argument of `news.list`. */
export interface NewsQuery {
  /** One chart, such as a ward's. Default: a patient's own, or all in a clinician's care. */
  readonly patient?: Uint8Array | undefined;
  /** The number of charts to search, including those that earlier calls left. Default: 24, without those. */
  readonly limit?: number | undefined;
}

const load = () => import('./list.ts').catch(throwUnreachable);

/** "Changed since you last looked": other people's medicines, allergies, directives, notes and acknowledgements. */
export class News {
  readonly #client: () => TeamworkClient;

  constructor(client: () => TeamworkClient) {
    this.#client = client;
  }

  /**
   * Lists what others did since the caller's last `markSeen`, on any device. A first list goes back 14 days for a
   * clinician, and 90 for one chart. The records that it opens appear in the patients' audit logs.
   *
   * @example
   * const news = await doctor.news.list();
   * for (const { person, items } of news.charts)
   *   for (const { author, text } of items) console.log(person?.name, author?.name, text);
   * await doctor.news.markSeen(news);
   * @throws ClientError `input-invalid`; `no-access` for a chart that the caller may not read
   */
  async list(query: NewsQuery = {}, options: CallOptions = {}): Promise<NewsList> {
    return await (await load()).listNews(this.#client(), query, options);
  }

  /** Takes these charts' changes off later lists. Whatever was committed after the list stays new. It is saved in the background. */
  async markSeen(
    list: Pick<NewsList, 'patient' | 'untilMs'> & {
      readonly charts: readonly Pick<ChartNews, 'patient' | 'gap'>[];
    },
  ): Promise<void> {
    await (await load()).markSeen(this.#client(), list);
  }
}
