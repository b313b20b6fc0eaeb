package job

import (
	"context"
	"errors"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// SignalsToCatch returns the signals that must not end this process while a job runs.
func SignalsToCatch() []os.Signal { return []os.Signal{os.Interrupt, syscall.SIGTERM} }

// Run runs the command and returns its exit code. If ctx ends first, or this process dies, the command and its children are
// killed. So are the children that outlive an interrupted command. Run forwards no signals, because the console sends Ctrl-C
// to the command too.
func (j Job) Run(ctx context.Context) (int, error) {
	group, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, err
	}
	defer windows.CloseHandle(group)
	if err := setLimits(group, windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE); err != nil {
		return 0, err
	}
	if err := j.startIn(group); err != nil {
		return 0, err
	}

	stop := context.AfterFunc(ctx, func() {
		_ = j.Cmd.Process.Kill() // Run then returns, and closing the group kills the children
	})
	err = j.Cmd.Wait()
	endedNormally := stop() && len(j.Signals) == 0
	if endedNormally {
		_ = setLimits(group, 0) // the children go on, as on other systems
	}

	if j.Cmd.ProcessState == nil {
		return 0, err
	}
	return j.Cmd.ProcessState.ExitCode(), nil
}

// startIn starts the command in a job object. It is suspended until it belongs to the object, so no child can escape.
func (j Job) startIn(group windows.Handle) error {
	j.Cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}
	if err := j.Cmd.Start(); err != nil {
		return err
	}

	var assignErr error
	err := j.Cmd.Process.WithHandle(func(process uintptr) {
		assignErr = windows.AssignProcessToJobObject(group, windows.Handle(process))
	})
	err = errors.Join(err, assignErr)
	if err == nil {
		err = resume(uint32(j.Cmd.Process.Pid))
	}
	if err != nil {
		_ = j.Cmd.Process.Kill()
		_ = j.Cmd.Wait()
	}
	return err
}

// resume starts the only thread of a suspended process. os/exec keeps no handle of that thread.
func resume(pid uint32) error {
	threads, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPTHREAD, 0)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(threads)

	var entry windows.ThreadEntry32
	entry.Size = uint32(unsafe.Sizeof(entry))
	err = windows.Thread32First(threads, &entry)
	for err == nil && entry.OwnerProcessID != pid {
		err = windows.Thread32Next(threads, &entry)
	}
	if err != nil {
		return err
	}

	thread, err := windows.OpenThread(windows.THREAD_SUSPEND_RESUME, false, entry.ThreadID)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(thread)
	_, err = windows.ResumeThread(thread)
	return err
}

// setLimits replaces the flags of a job object.
func setLimits(group windows.Handle, flags uint32) error {
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = flags
	var pinner runtime.Pinner // the address is passed as a number, so limits must not move with the stack
	pinner.Pin(&limits)
	defer pinner.Unpin()

	_, err := windows.SetInformationJobObject(group, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	return err
}
