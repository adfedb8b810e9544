/**
 * Elements of FHIR R4 whose JSON differs from one text: lists (`*`), numbers (`#`), booleans (`?`), and those with such
 * parts, by their type (`:Type`; `:` alone for parts that stand here under the path). Out of HL7's definitions
 * (http://hl7.org/fhir/R4/downloads.html); what all types share is in the reader.
 */
export const FHIR_ELEMENTS = `
Account identifier* subject* coverage*: guarantor*:
Account.coverage priority#
Account.guarantor onHold?
Address line*
AdverseEvent category* resultingCondition* contributor* suspectEntity*: subjectMedicalHistory* referenceDocument* study*
AdverseEvent.suspectEntity causality*
AllergyIntolerance identifier* category* onsetAge:Quantity onsetRange:Range note* reaction*:
AllergyIntolerance.reaction manifestation* note*
Appointment identifier* serviceCategory* serviceType* specialty* reasonCode* reasonReference* priority# supportingInformation* minutesDuration# slot* basedOn* participant*: requestedPeriod*
Appointment.participant type*
AppointmentResponse identifier* participantType*
Attachment size#
AuditEvent subtype* purposeOfEvent* agent*: source: entity*:
AuditEvent.agent role* requestor? policy* purposeOfUse*
AuditEvent.entity securityLabel* detail*
AuditEvent.source type*
Basic identifier*
BodyStructure identifier* active? locationQualifier* image*:Attachment
Bundle total# link* entry*: signature:Signature
Bundle.entry link* resource:Resource search: response:
Bundle.entry.response outcome:Resource
Bundle.entry.search score#
CarePlan identifier* instantiatesCanonical* instantiatesUri* basedOn* replaces* partOf* category* contributor* careTeam* addresses* supportingInfo* goal* activity*: note*
CarePlan.activity outcomeCodeableConcept* outcomeReference* progress* detail:
CarePlan.activity.detail instantiatesCanonical* instantiatesUri* reasonCode* reasonReference* goal* doNotPerform? scheduledTiming:Timing performer* dailyAmount:Quantity quantity:Quantity
CareTeam identifier* category* participant*: reasonCode* reasonReference* managingOrganization* telecom*:ContactPoint note*
CareTeam.participant role*
ChargeItem identifier* definitionUri* definitionCanonical* partOf* occurrenceTiming:Timing performer* quantity:Quantity bodysite* factorOverride# priceOverride:Quantity reason* service* account* note* supportingInformation*
Claim identifier* related* careTeam*: supportingInfo*: diagnosis*: procedure*: insurance*: accident: item*: total:Quantity
Claim.accident locationAddress:Address
Claim.careTeam sequence# responsible?
Claim.diagnosis sequence# type*
Claim.insurance sequence# focal? preAuthRef*
Claim.item sequence# careTeamSequence*# diagnosisSequence*# procedureSequence*# informationSequence*# modifier* programCode* locationAddress:Address quantity:Quantity unitPrice:Quantity factor# net:Quantity udi* subSite* encounter* detail*:
Claim.item.detail sequence# modifier* programCode* quantity:Quantity unitPrice:Quantity factor# net:Quantity udi* subDetail*:
Claim.item.detail.subDetail sequence# modifier* programCode* quantity:Quantity unitPrice:Quantity factor# net:Quantity udi*
Claim.procedure sequence# type* udi*
Claim.supportingInfo sequence# valueBoolean? valueQuantity:Quantity valueAttachment:Attachment
ClaimResponse identifier* item*: addItem*: total*: payment: form:Attachment processNote*: communicationRequest* insurance*: error*:
ClaimResponse.addItem itemSequence*# detailSequence*# subdetailSequence*# provider* modifier* programCode* locationAddress:Address quantity:Quantity unitPrice:Quantity factor# net:Quantity subSite* noteNumber*# adjudication*:ClaimResponse.item.adjudication detail*:
ClaimResponse.addItem.detail modifier* quantity:Quantity unitPrice:Quantity factor# net:Quantity noteNumber*# adjudication*:ClaimResponse.item.adjudication subDetail*:
ClaimResponse.addItem.detail.subDetail modifier* quantity:Quantity unitPrice:Quantity factor# net:Quantity noteNumber*# adjudication*:ClaimResponse.item.adjudication
ClaimResponse.error itemSequence# detailSequence# subDetailSequence#
ClaimResponse.insurance sequence# focal?
ClaimResponse.item itemSequence# noteNumber*# adjudication*: detail*:
ClaimResponse.item.adjudication amount:Quantity value#
ClaimResponse.item.detail detailSequence# noteNumber*# adjudication*:ClaimResponse.item.adjudication subDetail*:
ClaimResponse.item.detail.subDetail subDetailSequence# noteNumber*# adjudication*:ClaimResponse.item.adjudication
ClaimResponse.payment adjustment:Quantity amount:Quantity
ClaimResponse.processNote number#
ClaimResponse.total amount:Quantity
ClinicalImpression identifier* problem* investigation*: protocol* finding* prognosisCodeableConcept* prognosisReference* supportingInfo* note*
ClinicalImpression.investigation item*
Communication identifier* instantiatesCanonical* instantiatesUri* basedOn* partOf* inResponseTo* category* medium* about* recipient* reasonCode* reasonReference* payload*: note*
Communication.payload contentAttachment:Attachment
CommunicationRequest identifier* basedOn* replaces* category* doNotPerform? medium* about* payload*: recipient* reasonCode* reasonReference* note*
CommunicationRequest.payload contentAttachment:Attachment
Composition category* author* attester* relatesTo* event*: section*:
Composition.event code* detail*
Composition.section author* entry* section*:Composition.section
Condition identifier* category* bodySite* onsetAge:Quantity onsetRange:Range abatementAge:Quantity abatementRange:Range stage*: evidence*: note*
Condition.evidence code* detail*
Condition.stage assessment*
Consent identifier* category* performer* organization* sourceAttachment:Attachment policy* verification*: provision:
Consent.provision actor* action* securityLabel* purpose* class* code* data* provision*:Consent.provision
Consent.verification verified?
ContactDetail telecom*:ContactPoint
ContactPoint rank#
Contract identifier* subject* authority* domain* site* alias* subType* term*: supportingInfo* relevantHistory* signer*: friendly*: legal*: rule*: legallyBindingAttachment:Attachment
Contract.friendly contentAttachment:Attachment
Contract.legal contentAttachment:Attachment
Contract.rule contentAttachment:Attachment
Contract.signer signature*:Signature
Contract.term securityLabel*: offer: asset*: action*: group*:Contract.term
Contract.term.action doNotPerform? subject*: linkId* contextLinkId* occurrenceTiming:Timing requester* requesterLinkId* performerType* performerLinkId* reasonCode* reasonReference* reason* reasonLinkId* note* securityLabelNumber*#
Contract.term.action.subject reference*
Contract.term.asset type* typeReference* subtype* context*: periodType* period* usePeriod* linkId* answer*:Contract.term.offer.answer securityLabelNumber*# valuedItem*:
Contract.term.asset.context code*
Contract.term.asset.valuedItem quantity:Quantity unitPrice:Quantity factor# points# net:Quantity linkId* securityLabelNumber*#
Contract.term.offer identifier* party*: decisionMode* answer*: linkId* securityLabelNumber*#
Contract.term.offer.answer valueBoolean? valueDecimal# valueInteger# valueAttachment:Attachment valueQuantity:Quantity
Contract.term.offer.party reference*
Contract.term.securityLabel number*# category* control*
Contributor contact*:ContactDetail
Coverage identifier* payor* class* order# costToBeneficiary*: subrogation? contract*
Coverage.costToBeneficiary valueQuantity:Quantity valueMoney:Quantity exception*
CoverageEligibilityRequest identifier* purpose* supportingInfo*: insurance*: item*:
CoverageEligibilityRequest.insurance focal?
CoverageEligibilityRequest.item supportingInfoSequence*# modifier* quantity:Quantity unitPrice:Quantity diagnosis* detail*
CoverageEligibilityRequest.supportingInfo sequence# appliesToAll?
CoverageEligibilityResponse identifier* purpose* insurance*: error*
CoverageEligibilityResponse.insurance inforce? item*:
CoverageEligibilityResponse.insurance.item modifier* excluded? benefit*: authorizationRequired? authorizationSupporting*
CoverageEligibilityResponse.insurance.item.benefit allowedUnsignedInt# allowedMoney:Quantity usedUnsignedInt# usedMoney:Quantity
DataRequirement profile* mustSupport* codeFilter*: dateFilter*: limit# sort*
DataRequirement.codeFilter code*
DataRequirement.dateFilter valueDuration:Quantity
DetectedIssue identifier* implicated* evidence*: mitigation*
DetectedIssue.evidence code* detail*
Device identifier* udiCarrier* statusReason* deviceName* specialization* version* property*: contact*:ContactPoint note* safety*
Device.property valueQuantity*:Quantity valueCode*
DeviceMetric identifier* measurementPeriod:Timing calibration*
DeviceRequest identifier* instantiatesCanonical* instantiatesUri* basedOn* priorRequest* parameter*: occurrenceTiming:Timing reasonCode* reasonReference* insurance* supportingInfo* note* relevantHistory*
DeviceRequest.parameter valueQuantity:Quantity valueRange:Range valueBoolean?
DeviceUseStatement identifier* basedOn* derivedFrom* timingTiming:Timing reasonCode* reasonReference* note*
DiagnosticReport identifier* basedOn* category* performer* resultsInterpreter* specimen* result* imagingStudy* media* conclusionCode* presentedForm*:Attachment
DocumentManifest identifier* author* recipient* content* related*
DocumentReference identifier* category* author* relatesTo* securityLabel* content*: context:
DocumentReference.content attachment:Attachment
DocumentReference.context encounter* event* related*
Dosage sequence# additionalInstruction* timing:Timing asNeededBoolean? doseAndRate*: maxDosePerPeriod:Ratio maxDosePerAdministration:Quantity maxDosePerLifetime:Quantity
Dosage.doseAndRate doseRange:Range doseQuantity:Quantity rateRatio:Ratio rateRange:Range rateQuantity:Quantity
Encounter identifier* statusHistory* classHistory* type* episodeOfCare* basedOn* participant*: appointment* length:Quantity reasonCode* reasonReference* diagnosis*: account* hospitalization: location*
Encounter.diagnosis rank#
Encounter.hospitalization dietPreference* specialCourtesy* specialArrangement*
Encounter.participant type*
Endpoint identifier* contact*:ContactPoint payloadType* payloadMimeType* header*
EnrollmentRequest identifier*
EnrollmentResponse identifier*
EpisodeOfCare identifier* statusHistory* type* diagnosis*: referralRequest* team* account*
EpisodeOfCare.diagnosis rank#
ExplanationOfBenefit identifier* related* preAuthRef* preAuthRefPeriod* careTeam*: supportingInfo*: diagnosis*: procedure*: precedence# insurance*: accident: item*: addItem*: total*: payment: form:Attachment processNote*: benefitBalance*:
ExplanationOfBenefit.accident locationAddress:Address
ExplanationOfBenefit.addItem itemSequence*# detailSequence*# subDetailSequence*# provider* modifier* programCode* locationAddress:Address quantity:Quantity unitPrice:Quantity factor# net:Quantity subSite* noteNumber*# adjudication*:ExplanationOfBenefit.item.adjudication detail*:
ExplanationOfBenefit.addItem.detail modifier* quantity:Quantity unitPrice:Quantity factor# net:Quantity noteNumber*# adjudication*:ExplanationOfBenefit.item.adjudication subDetail*:
ExplanationOfBenefit.addItem.detail.subDetail modifier* quantity:Quantity unitPrice:Quantity factor# net:Quantity noteNumber*# adjudication*:ExplanationOfBenefit.item.adjudication
ExplanationOfBenefit.benefitBalance excluded? financial*:
ExplanationOfBenefit.benefitBalance.financial allowedUnsignedInt# allowedMoney:Quantity usedUnsignedInt# usedMoney:Quantity
ExplanationOfBenefit.careTeam sequence# responsible?
ExplanationOfBenefit.diagnosis sequence# type*
ExplanationOfBenefit.insurance focal? preAuthRef*
ExplanationOfBenefit.item sequence# careTeamSequence*# diagnosisSequence*# procedureSequence*# informationSequence*# modifier* programCode* locationAddress:Address quantity:Quantity unitPrice:Quantity factor# net:Quantity udi* subSite* encounter* noteNumber*# adjudication*: detail*:
ExplanationOfBenefit.item.adjudication amount:Quantity value#
ExplanationOfBenefit.item.detail sequence# modifier* programCode* quantity:Quantity unitPrice:Quantity factor# net:Quantity udi* noteNumber*# adjudication*:ExplanationOfBenefit.item.adjudication subDetail*:
ExplanationOfBenefit.item.detail.subDetail sequence# modifier* programCode* quantity:Quantity unitPrice:Quantity factor# net:Quantity udi* noteNumber*# adjudication*:ExplanationOfBenefit.item.adjudication
ExplanationOfBenefit.payment adjustment:Quantity amount:Quantity
ExplanationOfBenefit.procedure sequence# type* udi*
ExplanationOfBenefit.processNote number#
ExplanationOfBenefit.supportingInfo sequence# valueBoolean? valueQuantity:Quantity valueAttachment:Attachment
ExplanationOfBenefit.total amount:Quantity
FamilyMemberHistory identifier* instantiatesCanonical* instantiatesUri* ageAge:Quantity ageRange:Range estimatedAge? deceasedBoolean? deceasedAge:Quantity deceasedRange:Range reasonCode* reasonReference* note* condition*:
FamilyMemberHistory.condition contributedToDeath? onsetAge:Quantity onsetRange:Range note*
Flag identifier* category*
Goal identifier* category* target*: addresses* note* outcomeCode* outcomeReference*
Goal.target detailQuantity:Quantity detailRange:Range detailBoolean? detailInteger# detailRatio:Ratio dueDuration:Quantity
Group identifier* active? actual? quantity# characteristic*: member*:
Group.characteristic valueBoolean? valueQuantity:Quantity valueRange:Range exclude?
Group.member inactive?
GuidanceResponse identifier* reasonCode* reasonReference* note* evaluationMessage* dataRequirement*:DataRequirement
HealthcareService identifier* active? category* type* specialty* location* photo:Attachment telecom*:ContactPoint coverageArea* serviceProvisionCode* eligibility* program* characteristic* communication* referralMethod* appointmentRequired? availableTime*: notAvailable* endpoint*
HealthcareService.availableTime daysOfWeek* allDay?
HumanName given* prefix* suffix*
ImagingStudy identifier* modality* basedOn* interpreter* endpoint* numberOfSeries# numberOfInstances# procedureCode* reasonCode* reasonReference* note* series*:
ImagingStudy.series number# numberOfInstances# endpoint* specimen* performer* instance*:
ImagingStudy.series.instance number#
Immunization identifier* primarySource? doseQuantity:Quantity performer* note* reasonCode* reasonReference* isSubpotent? subpotentReason* education* programEligibility* reaction*: protocolApplied*:
Immunization.protocolApplied targetDisease* doseNumberPositiveInt# seriesDosesPositiveInt#
Immunization.reaction reported?
ImmunizationEvaluation identifier* doseStatusReason* doseNumberPositiveInt# seriesDosesPositiveInt#
ImmunizationRecommendation identifier* recommendation*:
ImmunizationRecommendation.recommendation vaccineCode* contraindicatedVaccineCode* forecastReason* dateCriterion* doseNumberPositiveInt# seriesDosesPositiveInt# supportingImmunization* supportingPatientInformation*
Invoice identifier* participant* lineItem*: totalNet:Quantity totalGross:Quantity note*
Invoice.lineItem sequence# priceComponent*:
Invoice.lineItem.priceComponent factor# amount:Quantity
List identifier* note* entry*:
List.entry deleted?
Location identifier* alias* type* telecom*:ContactPoint address:Address position: hoursOfOperation*: endpoint*
Location.hoursOfOperation daysOfWeek* allDay?
Location.position longitude# latitude# altitude#
Media identifier* basedOn* partOf* reasonCode* height# width# frames# duration# content:Attachment note*
Medication identifier* amount:Ratio ingredient*:
Medication.ingredient isActive? strength:Ratio
MedicationAdministration identifier* instantiates* partOf* statusReason* supportingInformation* performer* reasonCode* reasonReference* device* note* dosage: eventHistory*
MedicationAdministration.dosage dose:Quantity rateRatio:Ratio rateQuantity:Quantity
MedicationDispense identifier* partOf* supportingInformation* performer* authorizingPrescription* quantity:Quantity daysSupply:Quantity receiver* note* dosageInstruction*:Dosage substitution: detectedIssue* eventHistory*
MedicationDispense.substitution wasSubstituted? reason* responsibleParty*
MedicationKnowledge amount:Quantity synonym* relatedMedicationKnowledge*: associatedMedication* productType* monograph* ingredient*: intendedRoute* cost*: monitoringProgram* administrationGuidelines*: medicineClassification*: packaging: drugCharacteristic*: contraindication* regulatory*: kinetics*:
MedicationKnowledge.administrationGuidelines dosage*: patientCharacteristics*:
MedicationKnowledge.administrationGuidelines.dosage dosage*:Dosage
MedicationKnowledge.administrationGuidelines.patientCharacteristics characteristicQuantity:Quantity value*
MedicationKnowledge.cost cost:Quantity
MedicationKnowledge.drugCharacteristic valueQuantity:Quantity
MedicationKnowledge.ingredient isActive? strength:Ratio
MedicationKnowledge.kinetics areaUnderCurve*:Quantity lethalDose50*:Quantity halfLifePeriod:Quantity
MedicationKnowledge.medicineClassification classification*
MedicationKnowledge.packaging quantity:Quantity
MedicationKnowledge.regulatory substitution*: schedule* maxDispense:
MedicationKnowledge.regulatory.maxDispense quantity:Quantity period:Quantity
MedicationKnowledge.regulatory.substitution allowed?
MedicationKnowledge.relatedMedicationKnowledge reference*
MedicationRequest identifier* category* doNotPerform? reportedBoolean? supportingInformation* reasonCode* reasonReference* instantiatesCanonical* instantiatesUri* basedOn* insurance* note* dosageInstruction*:Dosage dispenseRequest: substitution: detectedIssue* eventHistory*
MedicationRequest.dispenseRequest initialFill: dispenseInterval:Quantity numberOfRepeatsAllowed# quantity:Quantity expectedSupplyDuration:Quantity
MedicationRequest.dispenseRequest.initialFill quantity:Quantity duration:Quantity
MedicationRequest.substitution allowedBoolean?
MedicationStatement identifier* basedOn* partOf* statusReason* derivedFrom* reasonCode* reasonReference* note* dosage*:Dosage
MessageHeader destination* source: focus*
MessageHeader.source contact:ContactPoint
Meta profile* security* tag*
NutritionOrder identifier* instantiatesCanonical* instantiatesUri* instantiates* allergyIntolerance* foodPreferenceModifier* excludeFoodModifier* oralDiet: supplement*: enteralFormula: note*
NutritionOrder.enteralFormula caloricDensity:Quantity administration*: maxVolumeToDeliver:Quantity
NutritionOrder.enteralFormula.administration schedule:Timing quantity:Quantity rateQuantity:Quantity rateRatio:Ratio
NutritionOrder.oralDiet type* schedule*:Timing nutrient*: texture* fluidConsistencyType*
NutritionOrder.oralDiet.nutrient amount:Quantity
NutritionOrder.supplement schedule*:Timing quantity:Quantity
Observation identifier* basedOn* partOf* category* focus* effectiveTiming:Timing performer* valueQuantity:Quantity valueBoolean? valueInteger# valueRange:Range valueRatio:Ratio valueSampledData:SampledData interpretation* note* referenceRange*: hasMember* derivedFrom* component*:
Observation.component valueQuantity:Quantity valueBoolean? valueInteger# valueRange:Range valueRatio:Ratio valueSampledData:SampledData interpretation* referenceRange*:Observation.referenceRange
Observation.referenceRange low:Quantity high:Quantity appliesTo* age:Range
OperationOutcome issue*:
OperationOutcome.issue location* expression*
Organization identifier* active? type* alias* telecom*:ContactPoint address*:Address contact*: endpoint*
Organization.contact name:HumanName telecom*:ContactPoint address:Address
OrganizationAffiliation identifier* active? network* code* specialty* location* healthcareService* telecom*:ContactPoint endpoint*
Parameters parameter*:
Parameters.parameter valueBoolean? valueDecimal# valueInteger# valuePositiveInt# valueUnsignedInt# valueAddress:Address valueAge:Quantity valueAttachment:Attachment valueContactPoint:ContactPoint valueCount:Quantity valueDistance:Quantity valueDuration:Quantity valueHumanName:HumanName valueMoney:Quantity valueQuantity:Quantity valueRange:Range valueRatio:Ratio valueSampledData:SampledData valueSignature:Signature valueTiming:Timing valueContactDetail:ContactDetail valueContributor:Contributor valueDataRequirement:DataRequirement valueRelatedArtifact:RelatedArtifact valueUsageContext:UsageContext valueDosage:Dosage valueMeta:Meta resource:Resource part*:Parameters.parameter
Patient identifier* active? name*:HumanName telecom*:ContactPoint deceasedBoolean? address*:Address multipleBirthBoolean? multipleBirthInteger# photo*:Attachment contact*: communication*: generalPractitioner* link*
Patient.communication preferred?
Patient.contact relationship* name:HumanName telecom*:ContactPoint address:Address
PaymentNotice identifier* amount:Quantity
PaymentReconciliation identifier* paymentAmount:Quantity detail*: processNote*
PaymentReconciliation.detail amount:Quantity
Person identifier* name*:HumanName telecom*:ContactPoint address*:Address photo:Attachment active? link*
Practitioner identifier* active? name*:HumanName telecom*:ContactPoint address*:Address photo*:Attachment qualification*: communication*
Practitioner.qualification identifier*
PractitionerRole identifier* active? code* specialty* location* healthcareService* telecom*:ContactPoint availableTime*: notAvailable* endpoint*
PractitionerRole.availableTime daysOfWeek* allDay?
Procedure identifier* instantiatesCanonical* instantiatesUri* basedOn* partOf* performedAge:Quantity performedRange:Range performer* reasonCode* reasonReference* bodySite* report* complication* complicationDetail* followUp* note* focalDevice* usedReference* usedCode*
Provenance target* policy* reason* agent*: entity*: signature*:Signature
Provenance.agent role*
Provenance.entity agent*:Provenance.agent
Quantity value#
Questionnaire identifier* derivedFrom* experimental? subjectType* contact*:ContactDetail useContext*:UsageContext jurisdiction* code* item*:
Questionnaire.item code* enableWhen*: required? repeats? readOnly? maxLength# answerOption*: initial*: item*:Questionnaire.item
Questionnaire.item.answerOption valueInteger# initialSelected?
Questionnaire.item.enableWhen answerBoolean? answerDecimal# answerInteger# answerQuantity:Quantity
Questionnaire.item.initial valueBoolean? valueDecimal# valueInteger# valueAttachment:Attachment valueQuantity:Quantity
QuestionnaireResponse basedOn* partOf* item*:
QuestionnaireResponse.item answer*: item*:QuestionnaireResponse.item
QuestionnaireResponse.item.answer valueBoolean? valueDecimal# valueInteger# valueAttachment:Attachment valueQuantity:Quantity item*:QuestionnaireResponse.item
Range low:Quantity high:Quantity
Ratio numerator:Quantity denominator:Quantity
RelatedArtifact document:Attachment
RelatedPerson identifier* active? relationship* name*:HumanName telecom*:ContactPoint address*:Address photo*:Attachment communication*:
RelatedPerson.communication preferred?
RequestGroup identifier* instantiatesCanonical* instantiatesUri* basedOn* replaces* reasonCode* reasonReference* note* action*:
RequestGroup.action code* documentation*:RelatedArtifact condition* relatedAction*: timingAge:Quantity timingDuration:Quantity timingRange:Range timingTiming:Timing participant* action*:RequestGroup.action
RequestGroup.action.relatedAction offsetDuration:Quantity offsetRange:Range
RiskAssessment identifier* reasonCode* reasonReference* basis* prediction*: note*
RiskAssessment.prediction probabilityDecimal# probabilityRange:Range relativeRisk# whenRange:Range
SampledData origin:Quantity period# factor# lowerLimit# upperLimit# dimensions#
Schedule identifier* active? serviceCategory* serviceType* specialty* actor*
ServiceRequest identifier* instantiatesCanonical* instantiatesUri* basedOn* replaces* category* doNotPerform? orderDetail* quantityQuantity:Quantity quantityRatio:Ratio quantityRange:Range occurrenceTiming:Timing asNeededBoolean? performer* locationCode* locationReference* reasonCode* reasonReference* insurance* supportingInfo* specimen* bodySite* note* relevantHistory*
Signature type*
Slot identifier* serviceCategory* serviceType* specialty* overbooked?
Specimen identifier* parent* request* collection: processing*: container*: condition* note*
Specimen.collection duration:Quantity quantity:Quantity fastingStatusDuration:Quantity
Specimen.container identifier* capacity:Quantity specimenQuantity:Quantity
Specimen.processing additive*
Substance identifier* category* instance*: ingredient*:
Substance.ingredient quantity:Ratio
Substance.instance quantity:Quantity
SupplyDelivery identifier* basedOn* partOf* suppliedItem: occurrenceTiming:Timing receiver*
SupplyDelivery.suppliedItem quantity:Quantity
SupplyRequest identifier* quantity:Quantity parameter*: occurrenceTiming:Timing supplier* reasonCode* reasonReference*
SupplyRequest.parameter valueQuantity:Quantity valueRange:Range valueBoolean?
Task identifier* basedOn* partOf* performerType* insurance* note* relevantHistory* restriction: input*: output*:
Task.input valueBoolean? valueDecimal# valueInteger# valuePositiveInt# valueUnsignedInt# valueAddress:Address valueAge:Quantity valueAttachment:Attachment valueContactPoint:ContactPoint valueCount:Quantity valueDistance:Quantity valueDuration:Quantity valueHumanName:HumanName valueMoney:Quantity valueQuantity:Quantity valueRange:Range valueRatio:Ratio valueSampledData:SampledData valueSignature:Signature valueTiming:Timing valueContactDetail:ContactDetail valueContributor:Contributor valueDataRequirement:DataRequirement valueRelatedArtifact:RelatedArtifact valueUsageContext:UsageContext valueDosage:Dosage valueMeta:Meta
Task.output valueBoolean? valueDecimal# valueInteger# valuePositiveInt# valueUnsignedInt# valueAddress:Address valueAge:Quantity valueAttachment:Attachment valueContactPoint:ContactPoint valueCount:Quantity valueDistance:Quantity valueDuration:Quantity valueHumanName:HumanName valueMoney:Quantity valueQuantity:Quantity valueRange:Range valueRatio:Ratio valueSampledData:SampledData valueSignature:Signature valueTiming:Timing valueContactDetail:ContactDetail valueContributor:Contributor valueDataRequirement:DataRequirement valueRelatedArtifact:RelatedArtifact valueUsageContext:UsageContext valueDosage:Dosage valueMeta:Meta
Task.restriction repetitions# recipient*
Timing event* repeat:
Timing.repeat boundsDuration:Quantity boundsRange:Range count# countMax# duration# durationMax# frequency# frequencyMax# period# periodMax# dayOfWeek* timeOfDay* when* offset#
UsageContext valueQuantity:Quantity valueRange:Range
VisionPrescription identifier* lensSpecification*:
VisionPrescription.lensSpecification sphere# cylinder# axis# prism*: add# power# backCurve# diameter# duration:Quantity note*
VisionPrescription.lensSpecification.prism amount#
`;
