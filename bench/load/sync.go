package main

import (
	"flag"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

var syncDelay = flag.Duration("sync-delay", 0, "slow-sync: added to each fsync and fdatasync")

// From linux/seccomp.h; see seccomp_unotify(2).
const (
	setModeFilter   = 1
	flagNewListener = 8
	retUserNotif    = 0x7fc00000
	retAllow        = 0x7fff0000
	ioctlNotifRecv  = 0xc0502100
	ioctlNotifSend  = 0xc0182101
	flagContinue    = 1
)

// slowSyncs runs the command after the flags and delays its syncs. Unlike a tracer, it slows no other system call.
func slowSyncs() {
	// The child inherits the filter from this thread.
	runtime.LockOSThread()
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: retAllow},
		{Code: unix.BPF_RET, K: retUserNotif},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		die(err)
	}
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, setModeFilter, flagNewListener, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		die(errno)
	}
	go continueLate(listener)

	child := exec.Command(flag.Arg(0), flag.Args()[1:]...)
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := child.Run(); err != nil {
		die(err)
	}
}

func continueLate(listener uintptr) {
	for {
		var call struct {
			id uint64
			_  [72]byte
		}
		// Fails if a signal interrupts either side.
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, ioctlNotifRecv, uintptr(unsafe.Pointer(&call))); errno != 0 {
			continue
		}
		time.AfterFunc(*syncDelay, func() {
			response := struct {
				id, value    uint64
				errno, flags uint32
			}{id: call.id, flags: flagContinue}
			unix.Syscall(unix.SYS_IOCTL, listener, ioctlNotifSend, uintptr(unsafe.Pointer(&response)))
		})
	}
}
