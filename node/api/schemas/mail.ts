import { bool, choice, list, object, optional, text } from '../wire-shape.ts';

/** What somebody can be told of by e-mail. */
export const MAIL_TOPICS = ['emergency', 'request', 'news'] as const;
export type MailTopic = (typeof MAIL_TOPICS)[number];
export const MAIL_LANGUAGES = ['en', 'ar'] as const;
export type MailLanguage = (typeof MAIL_LANGUAGES)[number];

/** RFC 5321 has 64 and 255 octets; what stands between the quotes of a quoted one is not taken. */
const ADDRESS =
  /^[\w.!#$%&'*+/=?^`{|}~-]{1,64}@([A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?\.)+[A-Za-z]{2,63}$/;
export const MAIL_ADDRESS_LENGTH_MAX = 254;
const topics = list(choice(MAIL_TOPICS), { max: MAIL_TOPICS.length });

/** `isOffered`: the institution has a mail server for it. Without an address nothing is mailed. */
export const mailSchema = object({ isOffered: bool(), address: optional(text()), topics });
export type MailPreferences = { isOffered: boolean; address?: string | undefined; topics: MailTopic[] };

/** A new address gets a code first, and no other mail before that was said back. */
export const mailRequestSchema = object({
  address: text({ pattern: ADDRESS, max: MAIL_ADDRESS_LENGTH_MAX, isTrimmed: true }),
  topics,
  language: choice(MAIL_LANGUAGES),
});
export const mailAskedSchema = object({ isConfirmed: bool() });
export const mailCodeSchema = object({ code: text({ pattern: /^\d{6}$/, isTrimmed: true }) });
