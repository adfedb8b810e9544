/** The schemas that earlier releases exported, with the members that they had then. */
import * as api from '#node/api';
import { sealedVaultSchema as vault } from '../sdk/account/vault.ts';
import { profileSchema as profile } from '../sdk/people/profile.ts';
import { toShape } from './shape.ts';

/** @deprecated Use a validation library such as zod. */
export * as wire from './wire.ts';

/** @deprecated */
export const adviceNotesSchema = toShape(api.adviceNotesSchema);
/** @deprecated */
export const adviceReadRequestSchema = toShape(api.adviceReadRequestSchema);
/** @deprecated */
export const adviceRequestSchema = toShape(api.adviceRequestSchema);
/** @deprecated */
export const adviceThreadsSchema = toShape(api.adviceThreadsSchema);
/** @deprecated */
export const backupsSchema = toShape(api.backupsSchema);
/** @deprecated */
export const base64Url = toShape(api.base64Url);
/** @deprecated */
export const blockEventSchema = toShape(api.blockEventSchema);
/** @deprecated */
export const certifiedHeadSchema = toShape(api.certifiedHeadSchema);
/** @deprecated */
export const challengeRequestSchema = toShape(api.challengeRequestSchema);
/** @deprecated */
export const challengeSchema = toShape(api.challengeSchema);
/** @deprecated */
export const cidText = toShape(api.cidText);
/** @deprecated */
export const conversionsRequestSchema = toShape(api.conversionsRequestSchema);
/** @deprecated */
export const conversionsSchema = toShape(api.conversionsSchema);
/** @deprecated */
export const directoryRequestSchema = toShape(api.directoryRequestSchema);
/** @deprecated */
export const directorySchema = toShape(api.directorySchema);
/** @deprecated */
export const errorSchema = toShape(api.errorSchema);
/** @deprecated */
export const genesisSchema = toShape(api.genesisSchema);
/** @deprecated */
export const hardeningRequestSchema = toShape(api.hardeningRequestSchema);
/** @deprecated */
export const hardeningSchema = toShape(api.hardeningSchema);
/** @deprecated */
export const hex32 = toShape(api.hex32);
/** @deprecated */
export const identitiesRequestSchema = toShape(api.identitiesRequestSchema);
/** @deprecated */
export const identitiesSchema = toShape(api.identitiesSchema);
/** @deprecated */
export const identityKeySchema = toShape(api.identityKeySchema);
/** @deprecated */
export const institutionsSchema = toShape(api.institutionsSchema);
/** @deprecated */
export const keptViewSchema = toShape(api.keptViewSchema);
/** @deprecated */
export const ledgerBlockSchema = toShape(api.ledgerBlockSchema);
/** @deprecated */
export const ledgerBlocksSchema = toShape(api.ledgerBlocksSchema);
/** @deprecated */
export const logRequestSchema = toShape(api.logRequestSchema);
/** @deprecated */
export const mailAskedSchema = toShape(api.mailAskedSchema);
/** @deprecated */
export const mailCodeSchema = toShape(api.mailCodeSchema);
/** @deprecated */
export const mailRequestSchema = toShape(api.mailRequestSchema);
/** @deprecated */
export const mailSchema = toShape(api.mailSchema);
/** @deprecated */
export const profileSchema = toShape(profile);
/** @deprecated */
export const provenStateSchema = toShape(api.provenStateSchema);
/** @deprecated */
export const receiptsRequestSchema = toShape(api.receiptsRequestSchema);
/** @deprecated */
export const receiptsSchema = toShape(api.receiptsSchema);
/** @deprecated */
export const recoveredRequestSchema = toShape(api.recoveredRequestSchema);
/** @deprecated */
export const recoveredSchema = toShape(api.recoveredSchema);
/** @deprecated */
export const refusalsSchema = toShape(api.refusalsSchema);
/** @deprecated */
export const releasesRequestSchema = toShape(api.releasesRequestSchema);
/** @deprecated */
export const sealedVaultSchema = toShape(vault);
/** @deprecated */
export const sessionRequestSchema = toShape(api.sessionRequestSchema);
/** @deprecated */
export const sessionSchema = toShape(api.sessionSchema);
/** @deprecated */
export const sessionsSchema = toShape(api.sessionsSchema);
/** @deprecated */
export const setChangesSchema = toShape(api.setChangesSchema);
/** @deprecated */
export const stateRequestSchema = toShape(api.stateRequestSchema);
/** @deprecated */
export const statusSchema = toShape(api.statusSchema);
/** @deprecated */
export const storeReadRequestSchema = toShape(api.storeReadRequestSchema);
/** @deprecated */
export const storedSchema = toShape(api.storedSchema);
/** @deprecated */
export const submitRequestSchema = toShape(api.submitRequestSchema);
/** @deprecated */
export const submittedSchema = toShape(api.submittedSchema);
/** @deprecated */
export const tagsFoundSchema = toShape(api.tagsFoundSchema);
/** @deprecated */
export const tagsRequestSchema = toShape(api.tagsRequestSchema);
/** @deprecated */
export const unlockRequestSchema = toShape(api.unlockRequestSchema);
/** @deprecated */
export const unlockedSchema = toShape(api.unlockedSchema);
/** @deprecated */
export const viewRequestSchema = toShape(api.viewRequestSchema);
/** @deprecated */
export const watchedSchema = toShape(api.watchedSchema);
/** @deprecated */
export const wrapRequestSchema = toShape(api.wrapRequestSchema);
/** @deprecated */
export const wrappingKeySchema = toShape(api.wrappingKeySchema);
/** @deprecated */
export const wrapsSchema = toShape(api.wrapsSchema);
