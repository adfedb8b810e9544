import * as z from 'zod/mini';
import { ABORT } from './fields.ts';

/** The topics of email notifications. */
export const MAIL_TOPICS = ['emergency', 'request', 'news'] as const;
/** A subject on which a person can choose to get e-mails. */
export type MailTopic = (typeof MAIL_TOPICS)[number];
export const MAIL_LANGUAGES = ['en', 'ar'] as const;
/** A language in which nodes write e-mails. */
export type MailLanguage = (typeof MAIL_LANGUAGES)[number];

/** RFC 5321 allows 64 octets before the @ and 255 after it. Quoted local parts are not accepted. */
const ADDRESS =
  /^[\w.!#$%&'*+/=?^`{|}~-]{1,64}@([A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?\.)+([A-Za-z]{2,63}|xn--[a-z0-9-]{0,58}[a-z0-9])$/;
export const MAIL_ADDRESS_LENGTH_MAX = 254;
const topics = z.array(z.enum(MAIL_TOPICS)).check(z.maxLength(MAIL_TOPICS.length));

/** `isOffered` means that the institution has a mail server. No mail is sent without an address, which can outlast the server. */
export const mailSchema = z.object({ isOffered: z.boolean(), address: z.optional(z.string()), topics });
export type MailPreferences = { isOffered: boolean; address?: string | undefined; topics: MailTopic[] };

/** A new address is sent a confirmation code, and gets no other mail until that code is entered. */
export const mailRequestSchema = z.strictObject({
  address: z.string().check(z.trim(), z.maxLength(MAIL_ADDRESS_LENGTH_MAX, ABORT), z.regex(ADDRESS, ABORT)),
  topics,
  language: z.enum(MAIL_LANGUAGES),
});
export const mailAskedSchema = z.object({ isConfirmed: z.boolean() });
export const mailCodeSchema = z.strictObject({ code: z.string().check(z.trim(), z.regex(/^\d{6}$/, ABORT)) });
