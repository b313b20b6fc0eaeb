//go:build !linux

package main

import (
	"errors"
	"os"
)

var errNeedsLinux = errors.New("this fault needs Linux")

func mountSmallDisk(string, string) error    { return errNeedsLinux }
func detach(string) error                    { return errNeedsLinux }
func allocate(*os.File, int64, int64) error  { return errNeedsLinux }
func limitFiles(int, uint64) (uint64, error) { return 0, errNeedsLinux }
