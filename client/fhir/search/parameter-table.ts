/**
 * The search parameters of FHIR R4 for what a patient's record can hold, as HL7's `search-parameters.json` of 4.0.1 defines
 * them. For each type: kinds of parameter, and for each parameter the elements that it looks at, when they are called
 * otherwise. Left out are composites and the few that ask for more than elements. `effective` stands for `effective[x]`.
 * A few that US Core and CARIN add stand among them.
 *
 * A table of paths, and neither `@medplum/fhir-router` nor `fhirpath`: the first brings 100 MB of definitions into a package that
 * may have 60 MB, the second evaluates expressions of which these all are the simplest kind.
 */
export const SEARCH_PARAMETER_TABLE: Readonly<Record<string, string>> = {
  Account:
    'date period=servicePeriod; reference owner patient=subject subject; string name; token identifier status type',
  AdverseEvent:
    'date date; reference location recorder resultingcondition=resultingCondition study subject substance=suspectEntity.instance; token actuality category event seriousness severity',
  AllergyIntolerance:
    'date date=recordedDate last-date=lastOccurrence onset=reaction.onset; reference asserter patient recorder; token category clinical-status=clinicalStatus code=code|reaction.substance criticality identifier manifestation=reaction.manifestation route=reaction.exposureRoute severity=reaction.severity type verification-status=verificationStatus',
  Appointment:
    'date date=start; reference actor=participant.actor based-on=basedOn location=participant.actor patient=participant.actor practitioner=participant.actor reason-reference=reasonReference slot supporting-info=supportingInformation; token appointment-type=appointmentType identifier part-status=participant.status reason-code=reasonCode service-category=serviceCategory service-type=serviceType specialty status',
  Binary: '',
  BodyStructure: 'reference patient; token identifier location morphology',
  CarePlan:
    'date activity-date=activity.detail.scheduled date=period; reference activity-reference=activity.reference based-on=basedOn care-team=careTeam condition=addresses encounter goal instantiates-canonical=instantiatesCanonical part-of=partOf patient=subject performer=activity.detail.performer replaces subject; token activity-code=activity.detail.code category identifier intent status; uri instantiates-uri=instantiatesUri',
  CareTeam:
    'date date=period; reference encounter participant=participant.member patient=subject subject; token category identifier role=participant.role status',
  Claim:
    'date created; reference care-team=careTeam.provider detail-udi=item.detail.udi encounter=item.encounter enterer facility insurer item-udi=item.udi patient payee=payee.party procedure-udi=procedure.udi provider subdetail-udi=item.detail.subDetail.udi; token identifier priority status use',
  ClaimResponse:
    'date created payment-date=payment.date; reference insurer patient request requestor; string disposition; token identifier outcome status use',
  ClinicalImpression:
    'date date; reference assessor encounter finding-ref=finding.itemReference investigation=investigation.item patient=subject previous problem subject supporting-info=supportingInfo; token finding-code=finding.itemCodeableConcept identifier status',
  Communication:
    'date received sent; reference based-on=basedOn encounter instantiates-canonical=instantiatesCanonical part-of=partOf patient=subject recipient sender subject; token category identifier medium status; uri instantiates-uri=instantiatesUri',
  CommunicationRequest:
    'date authored=authoredOn occurrence=occurrenceDateTime; reference based-on=basedOn encounter patient=subject recipient replaces requester sender subject; token category group-identifier=groupIdentifier identifier medium priority status',
  Composition:
    'date date period=event.period; reference attester=attester.party author encounter entry=section.entry patient=subject related-ref=relatesTo.targetReference subject; string title; token category confidentiality context=event.code identifier related-id=relatesTo.targetIdentifier section=section.code status type',
  Condition:
    'date abatement-date=abatementDateTime|abatementPeriod onset-date=onsetDateTime|onsetPeriod recorded-date=recordedDate; quantity abatement-age=abatementAge|abatementRange onset-age=onsetAge|onsetRange; reference asserter encounter evidence-detail=evidence.detail patient=subject subject; string abatement-string=abatementString onset-info=onsetString; token body-site=bodySite category clinical-status=clinicalStatus code evidence=evidence.code identifier severity stage=stage.summary verification-status=verificationStatus',
  Consent:
    'date date=dateTime period=provision.period; reference actor=provision.actor.reference consentor=performer data=provision.data.reference organization patient source-reference=sourceReference; token action=provision.action category identifier purpose=provision.purpose scope security-label=provision.securityLabel status',
  Coverage:
    'reference beneficiary patient=beneficiary payor policy-holder=policyHolder subscriber; string class-value=class.value dependent; token class-type=class.type identifier status type',
  DetectedIssue: 'date identified; reference author implicated patient; token code identifier status',
  Device:
    'reference location organization=owner patient; string device-name=deviceName.name|type.coding.display|type.text manufacturer model=modelNumber udi-carrier=udiCarrier.carrierHRF udi-di=udiCarrier.deviceIdentifier; token identifier status type; uri url',
  DeviceMetric: 'reference parent source; token category identifier type',
  DeviceRequest:
    'date authored-on=authoredOn event-date=occurrenceDateTime|occurrencePeriod; reference based-on=basedOn device=codeReference encounter instantiates-canonical=instantiatesCanonical insurance patient=subject performer prior-request=priorRequest requester subject; token code=codeCodeableConcept group-identifier=groupIdentifier identifier intent status; uri instantiates-uri=instantiatesUri',
  DeviceUseStatement: 'reference device patient=subject subject; token identifier',
  DiagnosticReport:
    'date date=effective issued; reference based-on=basedOn encounter media=media.link patient=subject performer result results-interpreter=resultsInterpreter specimen subject; token category code conclusion=conclusionCode identifier status',
  DocumentReference:
    'date date period=context.period; reference authenticator author custodian encounter=context.encounter patient=subject related=context.related relatesto=relatesTo.target subject; string description; token category contenttype=content.attachment.contentType event=context.event facility=context.facilityType format=content.format identifier=masterIdentifier|identifier language=content.attachment.language relation=relatesTo.code security-label=securityLabel setting=context.practiceSetting status type; uri location=content.attachment.url',
  Encounter:
    'date date=period location-period=location.period; quantity length; reference account appointment based-on=basedOn diagnosis=diagnosis.condition episode-of-care=episodeOfCare location=location.location part-of=partOf participant=participant.individual patient=subject practitioner=participant.individual reason-reference=reasonReference service-provider=serviceProvider subject; token class discharge-disposition=hospitalization.dischargeDisposition identifier participant-type=participant.type reason-code=reasonCode special-arrangement=hospitalization.specialArrangement status type',
  EpisodeOfCare:
    'date date=period; reference care-manager=careManager condition=diagnosis.condition incoming-referral=referralRequest organization=managingOrganization patient; token identifier status type',
  ExplanationOfBenefit:
    'date created service-date=billablePeriod; reference care-team=careTeam.provider claim coverage=insurance.coverage detail-udi=item.detail.udi encounter=item.encounter enterer facility item-udi=item.udi patient payee=payee.party procedure-udi=procedure.udi provider subdetail-udi=item.detail.subDetail.udi; string disposition; token identifier status',
  FamilyMemberHistory:
    'date date; reference instantiates-canonical=instantiatesCanonical patient; token code=condition.code identifier relationship sex status; uri instantiates-uri=instantiatesUri',
  Flag: 'date date=period; reference author encounter patient=subject subject; token identifier',
  Goal: 'date start-date=startDate target-date=target.dueDate; reference patient=subject subject; token achievement-status=achievementStatus category description identifier lifecycle-status=lifecycleStatus',
  ImagingStudy:
    'date started; reference basedon=basedOn encounter endpoint=endpoint|series.endpoint interpreter patient=subject performer=series.performer.actor referrer subject; token bodysite=series.bodySite dicom-class=series.instance.sopClass identifier instance=series.instance.uid modality=series.modality reason=reasonCode series=series.uid status',
  Immunization:
    'date date=occurrence reaction-date=reaction.date; reference location manufacturer patient performer=performer.actor reaction=reaction.detail reason-reference=reasonReference; string lot-number=lotNumber series=protocolApplied.series; token identifier reason-code=reasonCode status status-reason=statusReason target-disease=protocolApplied.targetDisease vaccine-code=vaccineCode',
  ImmunizationEvaluation:
    'date date; reference immunization-event=immunizationEvent patient; token dose-status=doseStatus identifier status target-disease=targetDisease',
  ImmunizationRecommendation:
    'date date; reference information=recommendation.supportingPatientInformation patient support=recommendation.supportingImmunization; token identifier status=recommendation.forecastStatus target-disease=recommendation.targetDisease vaccine-type=recommendation.vaccineCode',
  List: 'date date; reference encounter item=entry.item patient=subject source subject; string notes=note.text title; token code empty-reason=emptyReason identifier status',
  Location:
    'reference endpoint organization=managingOrganization partof=partOf; string address address-city=address.city address-country=address.country address-postalcode=address.postalCode address-state=address.state name=name|alias; token address-use=address.use identifier operational-status=operationalStatus status type',
  Media:
    'date created; reference based-on=basedOn device encounter operator patient=subject subject; token identifier modality site=bodySite status type view',
  Medication:
    'date expiration-date=batch.expirationDate; reference ingredient=ingredient.itemReference manufacturer; token code form identifier ingredient-code=ingredient.itemCodeableConcept lot-number=batch.lotNumber status',
  MedicationAdministration:
    'date effective-time=effective; reference context device medication=medicationReference patient=subject performer=performer.actor request subject; token code=medicationCodeableConcept identifier reason-given=reasonCode reason-not-given=statusReason status',
  MedicationDispense:
    'date whenhandedover=whenHandedOver whenprepared=whenPrepared; reference context destination medication=medicationReference patient=subject performer=performer.actor prescription=authorizingPrescription receiver responsibleparty=substitution.responsibleParty subject; token code=medicationCodeableConcept identifier status type',
  MedicationRequest:
    'date authoredon=authoredOn date=dosageInstruction.timing.event; reference encounter intended-dispenser=dispenseRequest.performer intended-performer=performer medication=medicationReference patient=subject requester subject; token category code=medicationCodeableConcept identifier intended-performertype=performerType intent priority status',
  MedicationStatement:
    'date effective; reference context medication=medicationReference part-of=partOf patient=subject source=informationSource subject; token category code=medicationCodeableConcept identifier status',
  MolecularSequence:
    'number variant-end=variant.end variant-start=variant.start window-end=referenceSeq.windowEnd window-start=referenceSeq.windowStart; reference patient; token chromosome=referenceSeq.chromosome identifier referenceseqid=referenceSeq.referenceSeqId type',
  NutritionOrder:
    'date datetime=dateTime; reference encounter instantiates-canonical=instantiatesCanonical patient provider=orderer; token additive=enteralFormula.additiveType formula=enteralFormula.baseFormulaType identifier oraldiet=oralDiet.type status supplement=supplement.type; uri instantiates-uri=instantiatesUri',
  Observation:
    'date date=effective value-date=valueDateTime|valuePeriod; quantity combo-value-quantity=valueQuantity|valueSampledData|component.valueQuantity|component.valueSampledData component-value-quantity=component.valueQuantity|component.valueSampledData value-quantity=valueQuantity|valueSampledData; reference based-on=basedOn derived-from=derivedFrom device encounter focus has-member=hasMember part-of=partOf patient=subject performer specimen subject; string value-string=valueString|valueCodeableConcept.text; token category code combo-code=code|component.code combo-data-absent-reason=dataAbsentReason|component.dataAbsentReason combo-value-concept=valueCodeableConcept|component.valueCodeableConcept component-code=component.code component-data-absent-reason=component.dataAbsentReason component-value-concept=component.valueCodeableConcept data-absent-reason=dataAbsentReason identifier method status value-concept=valueCodeableConcept',
  Organization:
    'reference endpoint partof=partOf; string address address-city=address.city address-country=address.country address-postalcode=address.postalCode address-state=address.state name=name|alias phonetic=name; token active address-use=address.use identifier type',
  Patient:
    'date birthdate=birthDate death-date=deceasedDateTime; reference general-practitioner=generalPractitioner link=link.other organization=managingOrganization; string address address-city=address.city address-country=address.country address-postalcode=address.postalCode address-state=address.state family=name.family given=name.given name phonetic=name; token deceased=deceased() email=telecom[email] phone=telecom[phone] active address-use=address.use gender identifier language=communication.language telecom',
  Practitioner:
    'string address address-city=address.city address-country=address.country address-postalcode=address.postalCode address-state=address.state family=name.family given=name.given name phonetic=name; token email=telecom[email] phone=telecom[phone] active address-use=address.use communication gender identifier telecom',
  PractitionerRole:
    'date date=period; reference endpoint location organization practitioner service=healthcareService; token email=telecom[email] phone=telecom[phone] active identifier role=code specialty telecom',
  Procedure:
    'date date=performed; reference based-on=basedOn encounter instantiates-canonical=instantiatesCanonical location part-of=partOf patient=subject performer=performer.actor reason-reference=reasonReference subject; token category code identifier reason-code=reasonCode status; uri instantiates-uri=instantiatesUri',
  Provenance:
    'date recorded when=occurredDateTime; reference agent=agent.who entity=entity.what location patient=target target; token agent-role=agent.role agent-type=agent.type signature-type=signature.type',
  QuestionnaireResponse:
    'date authored; reference author based-on=basedOn encounter part-of=partOf patient=subject questionnaire source subject; token identifier status',
  RelatedPerson:
    'date birthdate=birthDate; reference patient; string address address-city=address.city address-country=address.country address-postalcode=address.postalCode address-state=address.state name phonetic=name; token email=telecom[email] phone=telecom[phone] active address-use=address.use gender identifier relationship telecom',
  RequestGroup:
    'date authored=authoredOn; reference author encounter instantiates-canonical=instantiatesCanonical participant=action.participant patient=subject subject; token code group-identifier=groupIdentifier identifier intent priority status; uri instantiates-uri=instantiatesUri',
  ResearchSubject: 'date date=period; reference individual patient=individual study; token identifier status',
  RiskAssessment:
    'date date=occurrenceDateTime; number probability=prediction.probability; reference condition encounter patient=subject performer subject; token identifier method risk=prediction.qualitativeRisk',
  ServiceRequest:
    'date authored=authoredOn occurrence; reference based-on=basedOn encounter instantiates-canonical=instantiatesCanonical patient=subject performer replaces requester specimen subject; token body-site=bodySite category code identifier intent order-detail=orderDetail.text performer-type=performerType priority requisition status; uri instantiates-uri=instantiatesUri',
  Specimen:
    'date collected=collection.collected; reference collector=collection.collector parent patient=subject subject; token accession=accessionIdentifier bodysite=collection.bodySite container=container.type container-id=container.identifier identifier status type',
  Substance:
    'date expiry=instance.expiry; quantity quantity=instance.quantity; reference substance-reference=ingredient.substanceReference; token category code=code|ingredient.substanceCodeableConcept container-identifier=instance.identifier identifier status',
  SupplyDelivery: 'reference patient receiver supplier; token identifier status',
  SupplyRequest:
    'date date=authoredOn; reference requester subject=deliverTo supplier; token category identifier status',
  Task: 'date authored-on=authoredOn modified=lastModified period=executionPeriod; reference based-on=basedOn encounter focus owner part-of=partOf patient=for requester subject=for; token business-status=businessStatus code group-identifier=groupIdentifier identifier intent performer=performerType priority status',
  VisionPrescription:
    'date datewritten=dateWritten; reference encounter patient prescriber; token identifier status',
};
