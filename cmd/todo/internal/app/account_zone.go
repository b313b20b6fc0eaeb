package app

import (
	"context"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server/calendar/due"
)

// accountZones maps the names of contacts to the time zone that the account had at the last contact.
type accountZones map[string]string

// UseAccountZone makes the account's time zone the user's, if the system's zone is UTC and TZ is unset. Servers use UTC
// wherever their people live. If no node answers, the zone of the last contact applies.
func (a *App) UseAccountZone(ctx context.Context, c *api.Client) {
	if a.Env("TZ") != "" || !saysNoZone(a.Now()) {
		return
	}

	file := a.StateFile("zones.json")
	contact := a.contactNames(c)[0]
	saved, _ := ReadState[accountZones](file) // a damaged file knows no zone
	name := saved[contact]

	ctx, cancel := context.WithTimeout(ctx, min(ContactTimeout, a.Timeout))
	defer cancel()
	if current, err := c.TimeZone(ctx, StaleRead); err == nil && current != name {
		name = current
		saveAccountZone(file, contact, name)
	}

	if zone, err := due.Zone(name); err == nil && !todo.IsUTC(name) {
		a.AccountZone = zone
	}
}

// saysNoZone reports whether a time is in UTC, or on a machine without a zone.
func saysNoZone(now time.Time) bool {
	name := ZoneName(now)
	_, offset := now.Zone()
	return offset == 0 && (name == "" || todo.IsUTC(name))
}

// saveAccountZone ignores a failure, because the file serves only while no node answers.
func saveAccountZone(file, contact, name string) {
	if file == "" {
		return
	}
	_, _ = UpdateState(file, func(all *accountZones) error {
		if *all == nil || len(*all) >= maxContacts { // a full file starts anew
			*all = accountZones{}
		}
		(*all)[contact] = name
		return nil
	})
}
