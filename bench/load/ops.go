package main

import (
	"context"
	"fmt"
	"math/rand"
	"sync"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
)

// key writes index n as prefix + zero-padded decimal, -key-size bytes long.
func key(n int64) []byte {
	b := make([]byte, *keySize)
	copy(b, *prefix)
	for i := len(b) - 1; i >= len(*prefix); i-- {
		b[i] = byte('0' + n%10)
		n /= 10
	}
	return b
}

var (
	textOnce   sync.Once
	sharedText []byte
)

// Values are incompressible unless -text is set; a small pool keeps the generator's own cost low.
func valuePool(rnd *rand.Rand) func() []byte {
	pool := make([]byte, *valSize+4096)
	rnd.Read(pool)
	if *asText {
		textOnce.Do(func() { sharedText = objectText() })
		copy(pool, sharedText[rnd.Intn(len(sharedText)-len(pool)):])
	}
	return func() []byte {
		o := rnd.Intn(4096)
		return pool[o : o+*valSize : o+*valSize]
	}
}

func runKV(ctx context.Context) {
	cs := dialAll()
	var mk func(id int, c *grpc.ClientConn, rnd *rand.Rand) step
	extraName := "hits"
	switch *op {
	case "put":
		mk = func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
			kv, val := pb.NewKVClient(c), valuePool(rnd)
			return func(ctx context.Context, n int64) (byte, int64, error) {
				_, err := kv.Put(ctx, &pb.PutRequest{Key: key(rnd.Int63n(*keySpace)), Value: val()})
				return 0, 1, err
			}
		}
	case "range":
		extraName = "keys_returned"
		mk = func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
			kv := pb.NewKVClient(c)
			return func(ctx context.Context, n int64) (byte, int64, error) {
				r, err := kv.Range(ctx, &pb.RangeRequest{Key: key(rnd.Int63n(*keySpace)), Serializable: *serial})
				if err != nil {
					return 0, 0, err
				}
				return 0, int64(len(r.Kvs)), nil
			}
		}
	case "scan":
		extraName = "keys_returned"
		mk = func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
			kv := pb.NewKVClient(c)
			return func(ctx context.Context, n int64) (byte, int64, error) {
				span := *keySpace - *limit
				if span < 1 {
					span = 1
				}
				from := rnd.Int63n(span)
				r, err := kv.Range(ctx, &pb.RangeRequest{Key: key(from), RangeEnd: key(from + *limit), Limit: *limit, Serializable: *serial})
				if err != nil {
					return 0, 0, err
				}
				return 0, int64(len(r.Kvs)), nil
			}
		}
	case "txn-cas":
		// every client owns its keys, remembers the revision of its last write,
		// and swaps on it; a miss reads the present revision in the else branch.
		extraName = "swapped"
		mk = func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
			kv, val := pb.NewKVClient(c), valuePool(rnd)
			per := *keySpace / int64(*clients)
			if per < 1 {
				per = 1
			}
			seen := make(map[int64]int64, per)
			return func(ctx context.Context, n int64) (byte, int64, error) {
				i := rnd.Int63n(per)*int64(*clients) + int64(id)
				k := key(i)
				r, err := kv.Txn(ctx, &pb.TxnRequest{
					Compare: []*pb.Compare{{Result: pb.Compare_EQUAL, Target: pb.Compare_MOD, Key: k,
						TargetUnion: &pb.Compare_ModRevision{ModRevision: seen[i]}}},
					Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: k, Value: val()}}}},
					Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: k}}}},
				})
				if err != nil {
					return 0, 0, err
				}
				if r.Succeeded {
					seen[i] = r.Header.Revision
					return 0, 1, nil
				}
				if rr := r.Responses[0].GetResponseRange(); rr != nil && len(rr.Kvs) == 1 {
					seen[i] = rr.Kvs[0].ModRevision
				} else {
					seen[i] = 0
				}
				return 0, 0, nil
			}
		}
	case "mixed":
		extraName = "reads"
		mk = func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
			kv, val := pb.NewKVClient(c), valuePool(rnd)
			return func(ctx context.Context, n int64) (byte, int64, error) {
				k := key(rnd.Int63n(*keySpace))
				if rnd.Float64() < *readFrac {
					_, err := kv.Range(ctx, &pb.RangeRequest{Key: k, Serializable: *serial})
					return 'r', 1, err
				}
				_, err := kv.Put(ctx, &pb.PutRequest{Key: k, Value: val()})
				return 'w', 0, err
			}
		}
	case "lease-grant":
		mk = func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
			ls := pb.NewLeaseClient(c)
			return func(ctx context.Context, n int64) (byte, int64, error) {
				_, err := ls.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: *ttl})
				return 0, 1, err
			}
		}
	case "lease-keepalive":
		// one lease and one stream per client, ping-pong
		mk = func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
			ls := pb.NewLeaseClient(c)
			g, err := ls.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: *ttl})
			if err != nil {
				die(err)
			}
			st, err := ls.LeaseKeepAlive(ctx)
			if err != nil {
				die(err)
			}
			return func(_ context.Context, n int64) (byte, int64, error) {
				if err := st.Send(&pb.LeaseKeepAliveRequest{ID: g.ID}); err != nil {
					return 0, 0, err
				}
				r, err := st.Recv()
				if err != nil {
					return 0, 0, err
				}
				if r.TTL <= 0 {
					return 0, 0, fmt.Errorf("lease gone")
				}
				return 0, 1, nil
			}
		}
	}
	// open every connection before the clock starts
	for _, c := range cs {
		if _, err := pb.NewMaintenanceClient(c).Status(ctx, &pb.StatusRequest{}); err != nil {
			die(err)
		}
	}
	r := drive(ctx, cs, mk)
	r.print(map[string]interface{}{extraName: r.extra, "conns": *conns, "clients": *clients})
}

// runPreload fills keys 0..total-1 once each, in key order, -batch puts per txn.
func runPreload(ctx context.Context) {
	cs := dialAll()
	keys := *total
	b := int64(*batch)
	*total = (keys + b - 1) / b
	r := drive(ctx, cs, func(id int, c *grpc.ClientConn, rnd *rand.Rand) step {
		kv, val := pb.NewKVClient(c), valuePool(rnd)
		return func(ctx context.Context, n int64) (byte, int64, error) {
			if b == 1 {
				_, err := kv.Put(ctx, &pb.PutRequest{Key: key(n), Value: val()})
				return 0, 1, err
			}
			t := &pb.TxnRequest{}
			for i := n * b; i < (n+1)*b && i < keys; i++ {
				t.Success = append(t.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key(i), Value: val()}}})
			}
			_, err := kv.Txn(ctx, t)
			return 0, 1, err
		}
	})
	r.print(map[string]interface{}{"keys": keys})
	if r.errs > 0 {
		die(fmt.Errorf("preload: %d errors: %s", r.errs, r.errText))
	}
}
