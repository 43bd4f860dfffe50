package main

import (
	"sort"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

type figures struct {
	PerSecond float64 `json:"rate"`
	P99Millis float64 `json:"p99"`
	CPUMicros float64 `json:"cpu"` // of all nodes, for each operation or each idle second
}

// serverCPU reads the CPU clocks of the nodes, which are far more exact than /proc/PID/stat.
func serverCPU() (sum time.Duration) {
	for _, word := range strings.Split(*pids, ",") {
		pid, err := strconv.Atoi(word)
		must(err)
		clock := ^pid<<3 | 2 // what clock_getcpuclockid returns on Linux
		var t syscall.Timespec
		if _, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&t)), 0); errno != 0 {
			must(errno)
		}
		sum += time.Duration(t.Nano())
	}
	return sum
}

// awaitCalm waits up to a second for the work that the servers have put off.
func awaitCalm() {
	const interval = 40 * time.Millisecond
	for waited := time.Duration(0); waited < time.Second; waited += interval {
		before := serverCPU()
		time.Sleep(interval)
		if serverCPU()-before < interval/5 {
			return
		}
	}
}

// measure runs a load, which returns the latencies of each caller.
func measure(load func() [][]time.Duration) figures {
	before, began := serverCPU(), time.Now()
	callers := load()
	elapsed := time.Since(began)
	awaitCalm()
	cpu := serverCPU() - before

	var all []time.Duration
	for _, latencies := range callers {
		all = append(all, latencies...)
	}
	sort.Slice(all, func(a, b int) bool { return all[a] < all[b] })
	return figures{
		PerSecond: float64(len(all)) / elapsed.Seconds(),
		P99Millis: all[len(all)*99/100].Seconds() * 1e3,
		CPUMicros: float64(cpu.Microseconds()) / float64(len(all)),
	}
}

func measureIdle() figures {
	before := serverCPU()
	time.Sleep(*duration)
	return figures{CPUMicros: float64((serverCPU() - before).Microseconds()) / duration.Seconds()}
}
