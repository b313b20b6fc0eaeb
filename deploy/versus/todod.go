package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strconv"
	"time"
)

// tododAt measures with todod bench, which starts three nodes.
func tododAt(exe, dir string) program {
	return func(ctx context.Context, w workload, length time.Duration) (figures, error) {
		args := []string{"bench", "--output", "json", "--keys=false", "--mix", strconv.Itoa(w.writes), "--conns", strconv.Itoa(w.conns), "--duration", length.String(), "--data", dir}
		if w.stale {
			args = append(args, "--consistency", "stale")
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
			Failed map[string]int `json:"failed"`
			CPU    float64        `json:"nodes_cpu_s_per_1000"`
		}
		if err := json.Unmarshal(text, &r); err != nil {
			return figures{}, fmt.Errorf("read the output of todod bench: %w", err)
		}
		failed := 0
		for _, n := range r.Failed {
			failed += n
		}
		return figures{r.All.Rate, r.CPU, r.All.P50, failed}, nil
	}
}
