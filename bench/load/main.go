// Command load is the load generator of bench/run compare.  It speaks
// the etcd v3 gRPC API straight through the generated stubs (no retrying client
// library in between), so what it measures is the server and the wire.
//
// Every run is bounded twice: by -total operations and by -max-time.
// The result is one JSON object on stdout.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
)

var (
	op        = flag.String("op", "put", "put|range|scan|txn-cas|mixed|kube-fill|kube|preload|watch|lease-grant|lease-keepalive|first-read|failover|leader|wait|delay|slow-sync")
	endpoints = flag.String("endpoints", "127.0.0.1:2379", "comma separated host:port")
	conns     = flag.Int("conns", 1, "TCP connections (spread over the endpoints)")
	clients   = flag.Int("clients", 1, "concurrent closed-loop clients (spread over the connections)")
	total     = flag.Int64("total", 10000, "operations")
	warm      = flag.Int64("warm", 0, "operations before the measurement")
	maxTime   = flag.Duration("max-time", 60*time.Second, "hard limit")
	rate      = flag.Float64("rate", 0, "open loop: operations per second; latency counts from the intended start")
	keySize   = flag.Int("key-size", 24, "bytes")
	valSize   = flag.Int("val-size", 256, "bytes")
	asText    = flag.Bool("text", false, "values that compress to about half (default: random bytes)")
	keySpace  = flag.Int64("keyspace", 100000, "distinct keys")
	prefix    = flag.String("prefix", "k/", "key prefix")
	serial    = flag.Bool("serializable", false, "serializable reads")
	limit     = flag.Int64("limit", 1000, "keys in one scan")
	readFrac  = flag.Float64("read-frac", 0.8, "share of reads in mixed")
	watchers  = flag.Int("watchers", 1000, "watchers on one key")
	adaptive  = flag.Bool("default-windows", false, "the client's own flow control, which measures the bandwidth with pings")
	window    = flag.Int64("window", 4, "watch: how many events the writer may run ahead of delivery")
	batch     = flag.Int("batch", 100, "preload: puts in one txn (1: plain puts)")
	ttl       = flag.Int64("ttl", 600, "lease seconds")
	killPid   = flag.Int("kill-pid", 0, "failover: SIGKILL this process, then time the first write that succeeds")
	seed      = flag.Int64("seed", 1, "random seed")
	callTO    = flag.Duration("call-timeout", 15*time.Second, "deadline of one call")
)

// rawCodec hands messages to their generated marshallers without reflection.
type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }
func (rawCodec) Marshal(v interface{}) ([]byte, error) {
	if m, ok := v.(interface{ Marshal() ([]byte, error) }); ok {
		return m.Marshal()
	}
	return nil, errors.New("message cannot marshal itself")
}
func (rawCodec) Unmarshal(b []byte, v interface{}) error {
	if m, ok := v.(interface{ Unmarshal([]byte) error }); ok {
		return m.Unmarshal(b)
	}
	return errors.New("message cannot unmarshal itself")
}

func dial(ep string) *grpc.ClientConn {
	options := []grpc.DialOption{transportSecurity(),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 3 * time.Millisecond, Multiplier: 1, MaxDelay: 3 * time.Millisecond},
			MinConnectTimeout: 500 * time.Millisecond}),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(rawCodec{}), grpc.WaitForReady(true),
			grpc.MaxCallRecvMsgSize(256<<20), grpc.MaxCallSendMsgSize(64<<20))}
	if !*adaptive {
		options = append(options, grpc.WithInitialWindowSize(2<<20), grpc.WithInitialConnWindowSize(8<<20),
			grpc.WithReadBufferSize(64<<10), grpc.WithWriteBufferSize(64<<10))
	}
	c, err := grpc.Dial(ep, options...)
	if err != nil {
		die(err)
	}
	return c
}

func die(err error) {
	fmt.Fprintln(os.Stderr, "load:", err)
	os.Exit(1)
}

func eps() []string { return strings.Split(*endpoints, ",") }

func dialAll() []*grpc.ClientConn {
	es := eps()
	var cs []*grpc.ClientConn
	for i := 0; i < *conns; i++ {
		c := dial(es[i%len(es)])
		if *conns > 100 { // Thousands of handshakes at once would time out and begin again.
			ctx, cancel := context.WithTimeout(context.Background(), *callTO)
			for state := c.GetState(); state != connectivity.Ready && c.WaitForStateChange(ctx, state); {
				state = c.GetState()
			}
			cancel()
		}
		cs = append(cs, c)
	}
	return cs
}

// result accumulates what the workers saw.
type result struct {
	all, reads, writes hist
	errs, extra        int64
	errText            string
	begin, end         time.Time
	cpu                float64
}

func cpuSeconds() float64 {
	var r syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return float64(r.Utime.Sec+r.Stime.Sec) + float64(r.Utime.Usec+r.Stime.Usec)/1e6
}

func round(x float64, p float64) float64 { return float64(int64(x*p+0.5)) / p }

func (r *result) print(extra map[string]interface{}) {
	secs := r.end.Sub(r.begin).Seconds()
	m := map[string]interface{}{
		"op": *op, "ops": r.all.n, "errors": r.errs, "secs": round(secs, 1000),
		"ops_s":   round(float64(r.all.n)/secs, 10),
		"mean_us": round(r.all.mean(), 10), "p50_us": round(r.all.q(.5), 10), "p90_us": round(r.all.q(.9), 10),
		"p99_us": round(r.all.q(.99), 10), "p999_us": round(r.all.q(.999), 10), "max_us": round(float64(r.all.max)/1e3, 10),
		"client_cpu_s": round(r.cpu, 1000),
	}
	if r.reads.n > 0 {
		m["read_p50_us"], m["read_p99_us"] = round(r.reads.q(.5), 10), round(r.reads.q(.99), 10)
	}
	if r.writes.n > 0 {
		m["write_p50_us"], m["write_p99_us"] = round(r.writes.q(.5), 10), round(r.writes.q(.99), 10)
	}
	if r.errText != "" {
		m["error_sample"] = r.errText
	}
	for k, v := range extra {
		m[k] = v
	}
	emit(m)
}

func emit(m map[string]interface{}) {
	b, _ := json.Marshal(m)
	fmt.Println(string(b))
}

// step does one operation; kind is 'r' or 'w'; hits counts something useful to the workload.
type step func(ctx context.Context, n int64) (kind byte, hits int64, err error)

// drive runs total operations over the workers that mk builds, after warm ones.
func drive(ctx context.Context, cs []*grpc.ClientConn, mk func(id int, c *grpc.ClientConn, rnd *rand.Rand) step) *result {
	steps := make([]step, *clients)
	for i := range steps {
		steps[i] = mk(i, cs[i%len(cs)], rand.New(rand.NewSource(*seed*1000003+int64(i))))
	}
	if *warm > 0 {
		phase(ctx, steps, *warm, 0)
	}
	return phase(ctx, steps, *total, *warm)
}

func phase(ctx context.Context, steps []step, count, base int64) *result {
	res := &result{}
	var next int64
	var mu sync.Mutex
	var wg sync.WaitGroup
	cpu0 := cpuSeconds()
	res.begin = time.Now()
	stop := res.begin.Add(*maxTime)
	gap := time.Duration(0)
	if *rate > 0 {
		gap = time.Duration(float64(time.Second) / *rate)
	}
	for _, s := range steps {
		wg.Add(1)
		go func(s step) {
			defer wg.Done()
			loc := &result{}
			for {
				n := atomic.AddInt64(&next, 1) - 1
				if n >= count {
					break
				}
				t0 := time.Now()
				if gap > 0 {
					due := res.begin.Add(time.Duration(n) * gap)
					if w := due.Sub(t0); w > 0 {
						time.Sleep(w)
					}
					t0 = due
				}
				if t0.After(stop) {
					break
				}
				cctx, cancel := context.WithTimeout(ctx, *callTO)
				kind, hits, err := s(cctx, base+n)
				cancel()
				d := time.Since(t0)
				if err != nil {
					loc.errs++
					loc.errText = err.Error()
					continue
				}
				loc.extra += hits
				loc.all.add(d)
				if kind == 'r' {
					loc.reads.add(d)
				} else if kind == 'w' {
					loc.writes.add(d)
				}
			}
			mu.Lock()
			res.all.merge(&loc.all)
			res.reads.merge(&loc.reads)
			res.writes.merge(&loc.writes)
			res.errs += loc.errs
			res.extra += loc.extra
			if loc.errText != "" {
				res.errText = loc.errText
			}
			mu.Unlock()
		}(s)
	}
	wg.Wait()
	res.end = time.Now()
	res.cpu = cpuSeconds() - cpu0
	return res
}

func main() {
	flag.Parse()
	debug.SetGCPercent(400)
	grace := 30 * time.Second
	if *op == "kube" { // It lists all objects before the clock starts.
		grace = 4 * time.Minute
	}
	ctx, cancel := context.WithTimeout(context.Background(), *maxTime+grace)
	defer cancel()
	switch *op {
	case "put", "range", "scan", "txn-cas", "mixed", "lease-grant", "lease-keepalive":
		runKV(ctx)
	case "preload":
		runPreload(ctx)
	case "kube-fill":
		runKubeFill(ctx)
	case "kube":
		runKube(ctx)
	case "watch":
		runWatch(ctx)
	case "first-read", "wait":
		runFirstRead(ctx)
	case "failover":
		runFailover(ctx)
	case "leader":
		runLeader(ctx)
	case "slow-sync":
		slowSyncs()
	case "delay":
		delayLinks()
	default:
		die(fmt.Errorf("unknown -op %q", *op))
	}
}
