package httpapi

// The cluster versions from which features work. deploy/docs/upgrades.md lists the versions.
const (
	alertsVersion = 2
	linksVersion  = 2
	scopeVersion  = 2 // a new date moves an occurrence or its series

	commentsVersion     = 3 // also attachments
	displayNamesVersion = 3
	heartbeatVersion    = 3
	oidcVersion         = 3

	applyReminderVersion = 4 // Apply gives a to-do its default reminder
	mentionsVersion      = 4
	providerNameVersion  = 4 // the name of an account at the sign-in provider is stored
	spanishFrenchVersion = 4
)
