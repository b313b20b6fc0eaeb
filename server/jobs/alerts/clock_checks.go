package alerts

import (
	"fmt"
	"time"

	"todod/server/raft/consensus"
)

// ClockCheck finds the members whose clocks are wrong. It waits for a leader, because a node that starts alone knows only the time
// at which it stopped.
func ClockCheck(g *consensus.Group) Check {
	return Check{Kind: "clock_wrong", NeedsLeader: true,
		Alert: Wording{
			End:    10 * time.Second,
			Title:  "the clock of node NODE is wrong",
			Advice: "Let that machine use a time server: 'timedatectl set-ntp true'.",
			Over:   "the clock of node NODE is right again",
		},
		Find: func(members []consensus.Member) (found []Problem) {
			detail := "A majority of the voters agrees on the time."
			if g.ClusterTime().Agreed.IsZero() {
				detail = "No majority of the clocks agrees, so the cluster continues its own time, which misses any outage."
			} else if len(g.VoterIDs()) == 1 {
				detail = "The cluster goes by its only voter, so check that clock too."
			}
			for _, m := range members {
				if offset := g.ClockError(m.ID); offset != 0 && *m.Alive {
					text := "clock of " + m.ID + " " + offsetText(offset)
					found = append(found, Problem{
						Node:   m.ID,
						Text:   text,
						Detail: fmt.Sprintf("It is %s. %s", offsetText(offset), detail),
					})
				}
			}
			return found
		},
	}
}

// ClusterTimeCheck finds a cluster whose time is ahead of the clocks, and one whose clocks disagree although none is far off.
func ClusterTimeCheck(g *consensus.Group) Check {
	return Check{Kind: "time_wrong", NeedsLeader: true,
		Alert: Wording{
			End:    10 * time.Second,
			Title:  "the time of the cluster differs from the clocks",
			Advice: "Check the clocks with 'timedatectl'. If they are right, run 'todod clock --set-back'.",
			Over:   "the time of the cluster is right again",
		},
		Find: func(members []consensus.Member) []Problem {
			t := g.ClusterTime()
			if t.Ahead > 0 {
				return []Problem{{Text: "the cluster's time is " + offsetText(t.Ahead) + " of the clocks",
					Detail: "Reminders wait while the clocks are " + offsetText(-t.Ahead) + "."}}
			}
			if t.Disagree && len(ClockCheck(g).Find(members)) == 0 { // else ClockCheck already names the wrong clock
				return []Problem{{Text: "the clocks disagree", Detail: "No majority of the clocks agrees, so the trash is not emptied."}}
			}
			return nil
		},
	}
}

// offsetText rounds an offset of at least two seconds for people, as in "40 days ahead".
func offsetText(offset time.Duration) string {
	const day = 24 * time.Hour
	direction := "ahead"
	d := offset.Abs()
	if offset < 0 {
		direction = "behind"
	}
	unit, unitName := time.Second, "seconds"
	switch {
	case d >= 730*day:
		unit, unitName = 8766*time.Hour, "years" // 365.25 days
	case d >= 2*day:
		unit, unitName = day, "days"
	case d >= 2*time.Hour:
		unit, unitName = time.Hour, "hours"
	case d >= 2*time.Minute:
		unit, unitName = time.Minute, "minutes"
	}
	return fmt.Sprintf("%.0f %s %s", float64(d)/float64(unit), unitName, direction)
}
