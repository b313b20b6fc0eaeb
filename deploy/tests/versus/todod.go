package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strconv"
	"time"
)

// tododAt measures with todod bench, which starts three nodes of the program nodes.
func tododAt(exe, nodes, dir string) program {
	return func(ctx context.Context, w workload, length time.Duration) (figures, error) {
		args := []string{
			"bench", "--program", nodes, "--output", "json", "--keys=false",
			"--mix", strconv.Itoa(w.writes), "--conns", strconv.Itoa(w.conns), "--duration", length.String(), "--data", dir,
		}
		if w.byKey {
			args = append(args, "--by-key", "--lists", "1")
		}
		if w.stale {
			args = append(args, "--consistency", "stale")
		}
		if w == silentLeader { // the leader is silent for a quarter of the duration
			args = append(args, "--faults", "pause", "--rate", strconv.Itoa(silenceRate), "--lists", "10", "--duration", "8s")
		}

		text, err := exec.CommandContext(ctx, exe, args...).Output()
		if err != nil {
			return figures{}, fmt.Errorf("todod bench: %w", err)
		}

		var r struct {
			All struct {
				Rate float64 `json:"ops_per_s"`
				P50  float64 `json:"p50_ms"`
			} `json:"all"`
			Faults []struct {
				Pause float64 `json:"pause_ms"`
			} `json:"faults"`
			Failed map[string]int `json:"failed"`
			CPU    float64        `json:"nodes_cpu_s_per_1000"`
		}
		if err := json.Unmarshal(text, &r); err != nil {
			return figures{}, fmt.Errorf("read the output of todod bench: %w", err)
		}

		f := figures{rate: r.All.Rate, cpu: r.CPU, p50: r.All.P50}
		for _, n := range r.Failed {
			f.failed += n
		}
		for _, fault := range r.Faults {
			f.pause = fault.Pause
		}
		return f, nil
	}
}
