package main

import (
	"context"
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// runWatch opens -watchers watches on one key (one stream per connection) and
// puts -total values to it; each value carries its send time.  ops are events
// delivered.  The writer may run -window events ahead of full delivery.
func runWatch(ctx context.Context) {
	cs := dialAll()
	k := key(0)
	var got int64
	want := *total * int64(*watchers)
	var ready, rd sync.WaitGroup
	hs := make([]*hist, len(cs))
	wctx, stop := context.WithCancel(ctx)
	defer stop()
	signal := make(chan struct{}, 1)
	for i, c := range cs {
		mine := *watchers / len(cs)
		if i < *watchers%len(cs) {
			mine++
		}
		st, err := pb.NewWatchClient(c).Watch(wctx)
		if err != nil {
			die(err)
		}
		h := &hist{}
		hs[i] = h
		ready.Add(mine)
		rd.Add(1)
		go func() {
			for j := 0; j < mine; j++ {
				if err := st.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: k}}}); err != nil {
					die(err)
				}
			}
		}()
		go func() {
			defer rd.Done()
			for {
				m, err := st.Recv()
				if err != nil {
					return
				}
				if m.Created {
					ready.Done()
				}
				if len(m.Events) == 0 {
					continue
				}
				now := time.Now().UnixNano()
				for _, e := range m.Events {
					if len(e.Kv.Value) >= 8 {
						h.add(time.Duration(now - int64(binary.LittleEndian.Uint64(e.Kv.Value))))
					}
				}
				if atomic.AddInt64(&got, int64(len(m.Events))) >= 0 {
					select {
					case signal <- struct{}{}:
					default:
					}
				}
			}
		}()
	}
	ready.Wait()
	kv := pb.NewKVClient(cs[0])
	r := &result{}
	cpu0 := cpuSeconds()
	r.begin = time.Now()
	limitAt := r.begin.Add(*maxTime)
	sent := int64(0)
	waitFor := func(n int64) bool {
		for atomic.LoadInt64(&got) < n {
			select {
			case <-signal:
			case <-time.After(20 * time.Millisecond):
				if time.Now().After(limitAt) {
					return false
				}
			}
		}
		return true
	}
	for ; sent < *total && time.Now().Before(limitAt); sent++ {
		if !waitFor((sent + 1 - *window) * int64(*watchers)) {
			break
		}
		v := make([]byte, *valSize+8)
		binary.LittleEndian.PutUint64(v, uint64(time.Now().UnixNano()))
		if _, err := kv.Put(ctx, &pb.PutRequest{Key: k, Value: v}); err != nil {
			r.errs++
			r.errText = err.Error()
			break
		}
	}
	full := waitFor(want)
	r.end = time.Now()
	r.cpu = cpuSeconds() - cpu0
	stop()
	rd.Wait()
	for _, h := range hs {
		r.all.merge(h)
	}
	if !full {
		r.errs++
	}
	r.print(map[string]interface{}{"puts": sent, "watchers": *watchers, "complete": full})
}
