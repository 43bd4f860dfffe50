package main

import (
	"context"
	"fmt"
	"math/rand"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
)

// firstOK starts a new attempt every few milliseconds and returns the moment the
// first of them succeeds.  Slow attempts stay in flight until their deadline; there
// are slots enough that an attempt lost with a dead leader never delays a new one.
func firstOK(ctx context.Context, every time.Duration, try func(ctx context.Context, n int) error) (time.Time, int, error) {
	ctx, cancel := context.WithTimeout(ctx, *maxTime)
	defer cancel()
	done := make(chan time.Time, 1)
	slots := make(chan struct{}, 2000)
	tick := time.NewTicker(every)
	defer tick.Stop()
	for n := 0; ; n++ {
		select {
		case slots <- struct{}{}:
			go func(n int) {
				tctx, c := context.WithTimeout(ctx, 3*time.Second)
				err := try(tctx, n)
				t := time.Now()
				c()
				<-slots
				if err == nil {
					select {
					case done <- t:
					default:
					}
				}
			}(n)
		default:
		}
		select {
		case t := <-done:
			return t, n + 1, nil
		case <-ctx.Done():
			return time.Time{}, n + 1, fmt.Errorf("no success within %v", *maxTime)
		case <-tick.C:
		}
	}
}

// runFirstRead polls with linearizable reads; the key is the last one of -keyspace
// when op is first-read (and it must be there), any key when op is wait.
func runFirstRead(ctx context.Context) {
	var cs []*grpc.ClientConn
	for _, e := range eps() {
		cs = append(cs, dial(e))
	}
	t0 := time.Now()
	var last time.Time
	tries := 0
	for i := range cs { // every endpoint must answer
		c := cs[i]
		t, n, err := firstOK(ctx, 5*time.Millisecond, func(ctx context.Context, _ int) error {
			k := key(*keySpace - 1)
			r, err := pb.NewKVClient(c).Range(ctx, &pb.RangeRequest{Key: k})
			if err == nil && *op == "first-read" && len(r.Kvs) != 1 {
				return fmt.Errorf("key missing")
			}
			return err
		})
		if err != nil {
			die(err)
		}
		tries += n
		if t.After(last) {
			last = t
		}
	}
	emit(map[string]interface{}{"op": *op, "unix_ns": last.UnixNano(), "waited_ms": float64(last.Sub(t0).Microseconds()) / 1e3, "tries": tries})
}

// runFailover kills the process given and times the first write that succeeds
// through the surviving endpoints.
func runFailover(ctx context.Context) {
	var cs []*grpc.ClientConn
	for _, e := range eps() {
		c := dial(e)
		if _, err := pb.NewKVClient(c).Put(ctx, &pb.PutRequest{Key: key(0), Value: []byte("before")}); err != nil {
			die(err)
		}
		cs = append(cs, c)
	}
	rnd := rand.New(rand.NewSource(time.Now().UnixNano()))
	time.Sleep(time.Duration(300+rnd.Intn(300)) * time.Millisecond)
	t0 := time.Now()
	if err := syscall.Kill(*killPid, syscall.SIGKILL); err != nil {
		die(err)
	}
	t, n, err := firstOK(ctx, 10*time.Millisecond, func(ctx context.Context, n int) error {
		_, err := pb.NewKVClient(cs[n%len(cs)]).Put(ctx, &pb.PutRequest{Key: key(int64(n)), Value: []byte("after")})
		return err
	})
	if err != nil {
		die(err)
	}
	emit(map[string]interface{}{"op": *op, "gap_ms": float64(t.Sub(t0).Microseconds()) / 1e3, "tries": n})
}

// runLeader prints the position of the leader among the endpoints.
func runLeader(ctx context.Context) {
	for at, e := range eps() {
		r, err := pb.NewMaintenanceClient(dial(e)).Status(ctx, &pb.StatusRequest{})
		if err == nil && r.Leader == r.Header.MemberId {
			emit(map[string]interface{}{"op": *op, "leader": at})
			return
		}
	}
	die(fmt.Errorf("no endpoint is the leader"))
}
