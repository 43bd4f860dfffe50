package main

// The requests of a Kubernetes control plane, all at once: guarded updates of leases, nodes and pods, pods that come
// and go, events under a lease, a watch with previous values on every resource for each API server, paged lists,
// counts, and compaction.  "kube-fill" creates the objects, "kube" runs the load.

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
)

var (
	kubeNodes    = flag.Int64("kube-nodes", 5000, "kube: nodes of the modelled cluster")
	podsPerNode  = flag.Int64("pods-per-node", 10, "kube: pods on each")
	apiServers   = flag.Int("api-servers", 3, "kube: each watches every resource")
	compactEvery = flag.Duration("compact-every", 10*time.Second, "kube: compacts to the revision of the round before")
	listEvery    = flag.Duration("list-every", 5*time.Second, "kube: pause between two lists of all pods")
)

type resource struct {
	prefix string
	size   int
	revs   []int64 // mod revision of each object; an object belongs to one client
}

func (r *resource) key(i int64) []byte {
	return []byte(fmt.Sprintf("%sns-%02d/object-%08x-%d", r.prefix, i%50, uint32(i*2654435761), i))
}

func (r *resource) end() []byte { return []byte(r.prefix[:len(r.prefix)-1] + "0") }

func resources() (leases, nodes, pods, events *resource) {
	return &resource{"/registry/leases/", 500, make([]int64, *kubeNodes)},
		&resource{"/registry/minions/", 6000, make([]int64, *kubeNodes)},
		&resource{"/registry/pods/", 4000, make([]int64, *kubeNodes**podsPerNode)},
		&resource{"/registry/events/", 700, nil}
}

// objectText is a third random and two thirds recurring words; objects are cut from it.
func objectText() []byte {
	words := []string{"metadata", "containers", "kubernetes.io/", "lastTransitionTime", "f:resources", "volumeMounts", "conditions", "imagePullPolicy"}
	rnd, text := rand.New(rand.NewSource(1)), []byte{}
	for len(text) < 32<<20 {
		text = append(text, words[rnd.Intn(len(words))]...)
		text = append(text, fmt.Sprintf("%06x", rnd.Intn(1<<24))...)
	}
	return text
}

// object begins with the time of its making, from which a watcher knows its delay.
func object(text []byte, rnd *rand.Rand, size int) []byte {
	v := make([]byte, size)
	copy(v, text[rnd.Intn(len(text)-size):])
	binary.BigEndian.PutUint64(v, uint64(time.Now().UnixNano()))
	return v
}

func putOp(k, v []byte, lease int64) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: k, Value: v, Lease: lease}}}
}

func guarded(ctx context.Context, kv pb.KVClient, k []byte, rev int64, then *pb.RequestOp) (*pb.TxnResponse, error) {
	return kv.Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{{Result: pb.Compare_EQUAL, Target: pb.Compare_MOD, Key: k, TargetUnion: &pb.Compare_ModRevision{ModRevision: rev}}},
		Success: []*pb.RequestOp{then},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: k}}}},
	})
}

// list reads a resource in pages at one revision.
func list(ctx context.Context, kv pb.KVClient, r *resource, page int64, keysOnly bool, each func(key []byte, rev int64)) error {
	from, rev := []byte(r.prefix), int64(0)
	for {
		got, err := kv.Range(ctx, &pb.RangeRequest{Key: from, RangeEnd: r.end(), Limit: page, Revision: rev, KeysOnly: keysOnly})
		if err != nil {
			return err
		}
		if rev == 0 {
			rev = got.Header.Revision
		}
		for _, x := range got.Kvs {
			each(x.Key, x.ModRevision)
		}
		if !got.More {
			return nil
		}
		from = append(got.Kvs[len(got.Kvs)-1].Key, 0)
	}
}

func runKubeFill(ctx context.Context) {
	cs, text := dialAll(), objectText()
	leases, nodes, pods, _ := resources()
	var last *result
	for _, r := range []*resource{leases, nodes, pods} {
		*total = (int64(len(r.revs)) + 19) / 20
		last = drive(ctx, cs, func(_ int, c *grpc.ClientConn, rnd *rand.Rand) step {
			return func(ctx context.Context, n int64) (byte, int64, error) {
				t := &pb.TxnRequest{}
				for i := n * 20; i < (n+1)*20 && i < int64(len(r.revs)); i++ {
					t.Success = append(t.Success, putOp(r.key(i), object(text, rnd, r.size), 0))
				}
				_, err := pb.NewKVClient(c).Txn(ctx, t)
				return 0, 1, err
			}
		})
		if last.errs > 0 || int64(last.all.n) < *total {
			die(fmt.Errorf("kube-fill: %d of %d done: %s", last.all.n, *total, last.errText))
		}
	}
	last.print(nil)
}

func runKube(ctx context.Context) {
	cs, text := dialAll(), objectText()
	kv := pb.NewKVClient(cs[0])
	leases, nodes, pods, events := resources()
	for _, r := range []*resource{leases, nodes, pods} {
		found := map[string]int64{}
		if err := list(ctx, kv, r, 10000, true, func(k []byte, rev int64) { found[string(k)] = rev }); err != nil {
			die(err)
		}
		for i := range r.revs {
			r.revs[i] = found[string(r.key(int64(i)))]
		}
	}
	lease, err := pb.NewLeaseClient(cs[0]).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 3600})
	if err != nil {
		die(err)
	}

	var mu sync.Mutex
	var delay, lists, counts hist
	var written, seen, broken, readErrors int64
	record := func(h *hist, d time.Duration) { mu.Lock(); h.add(d); mu.Unlock() }
	for a := 0; a < *apiServers; a++ {
		for _, r := range []*resource{leases, nodes, pods} {
			w, err := pb.NewWatchClient(dial(eps()[a%len(eps())])).Watch(ctx)
			if err != nil {
				die(err)
			}
			w.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte(r.prefix), RangeEnd: r.end(), PrevKv: true}}})
			if _, err := w.Recv(); err != nil {
				die(err)
			}
			go func() {
				for last := int64(0); ; {
					m, err := w.Recv()
					if err != nil || m.Canceled {
						atomic.AddInt64(&broken, 1)
						return
					}
					for _, e := range m.Events {
						if e.Kv.ModRevision <= last {
							die(fmt.Errorf("watch: revision %d after %d", e.Kv.ModRevision, last))
						}
						last = e.Kv.ModRevision
						if len(e.Kv.Value) >= 8 {
							record(&delay, time.Since(time.Unix(0, int64(binary.BigEndian.Uint64(e.Kv.Value)))))
						}
					}
					atomic.AddInt64(&seen, int64(len(m.Events)))
				}
			}()
		}
	}
	every := func(pause time.Duration, h *hist, f func() error) {
		for ctx.Err() == nil {
			time.Sleep(pause)
			t := time.Now()
			if f() != nil {
				atomic.AddInt64(&readErrors, 1)
			} else {
				record(h, time.Since(t))
			}
		}
	}
	reader := pb.NewKVClient(dial(eps()[0]))
	go every(*listEvery, &lists, func() error { return list(ctx, reader, pods, 500, false, func([]byte, int64) {}) })
	go every(2*time.Second, &counts, func() error {
		_, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(pods.prefix), RangeEnd: pods.end(), CountOnly: true})
		return err
	})
	before := int64(0)
	go every(*compactEvery, &hist{}, func() error {
		now, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("compact_rev_key")})
		if err != nil {
			return err
		}
		if before > 0 {
			_, err = kv.Compact(ctx, &pb.CompactionRequest{Revision: before})
		}
		before = now.Header.Revision
		return err
	})

	res := drive(ctx, cs, func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
		kv := pb.NewKVClient(c)
		return func(ctx context.Context, n int64) (byte, int64, error) {
			dice, r := rnd.Intn(100), pods
			switch {
			case dice < 55:
				r = leases
			case dice < 58:
				r = nodes
			case dice < 68:
				k := events.key(rnd.Int63())
				_, err := guarded(ctx, kv, k, 0, putOp(k, object(text, rnd, events.size), lease.ID))
				return 'w', 0, err
			}
			i := rnd.Int63n(int64(len(r.revs) / *clients))*int64(*clients) + int64(id)
			k := r.key(i)
			if dice >= 90 {
				_, err := kv.Range(ctx, &pb.RangeRequest{Key: k})
				return 'r', 0, err
			}
			then, deletes := putOp(k, object(text, rnd, r.size), 0), dice >= 87 && r.revs[i] != 0
			if deletes {
				then = &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: k}}}
			}
			got, err := guarded(ctx, kv, k, r.revs[i], then)
			if err != nil {
				return 0, 0, err
			}
			r.revs[i] = 0
			if !got.Succeeded {
				for _, x := range got.Responses[0].GetResponseRange().Kvs {
					r.revs[i] = x.ModRevision
				}
				return 'w', 1, nil
			}
			if !deletes {
				r.revs[i] = got.Header.Revision
			}
			atomic.AddInt64(&written, 1)
			return 'w', 0, nil
		}
	})
	missing := func() int64 { return written*int64(*apiServers) - atomic.LoadInt64(&seen) }
	for t := time.Now(); missing() > 0 && time.Since(t) < 10*time.Second; {
		time.Sleep(20 * time.Millisecond)
	}
	mu.Lock()
	res.print(map[string]interface{}{"conflicts": res.extra, "events_missing": missing(), "watches_broken": atomic.LoadInt64(&broken),
		"watch_p50_us": round(delay.q(.5), 1), "watch_p99_us": round(delay.q(.99), 1), "lists": lists.n, "list_p50_us": round(lists.q(.5), 1),
		"count_p50_us": round(counts.q(.5), 1), "background_errors": atomic.LoadInt64(&readErrors)})
}
