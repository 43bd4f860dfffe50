// Puts, gets, compares and sets, and watches with etcd's client, and goes on when a node fails.
//
//	LUTRA_ENDPOINTS=http://db1:2379,http://db2:2379,http://db3:2379 go run counter.go
package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

func main() {
	ctx := context.Background()
	client := must(connect(ctx))
	defer client.Close()

	must(retry(ctx, func(ctx context.Context) (*clientv3.PutResponse, error) {
		return client.Put(ctx, "demo/greeting", "hello")
	}))
	for _, kv := range must(get(ctx, client, "demo/greeting")).Kvs {
		fmt.Printf("get: %s\n", kv.Value)
	}
	go func() { log.Fatal(watch(ctx, client, "demo/")) }()
	for {
		fmt.Println("incremented:", must(increment(ctx, client, "demo/counter")))
		time.Sleep(200 * time.Millisecond)
	}
}

func connect(ctx context.Context) (client *clientv3.Client, err error) {
	config := clientv3.Config{
		Endpoints:   strings.Split(os.Getenv("LUTRA_ENDPOINTS"), ","),
		DialTimeout: 3 * time.Second,
		// Without pings, a watch would wait for a frozen node forever. gRPC allows no shorter interval.
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 3 * time.Second,
	}
	config.Username, config.Password, _ = strings.Cut(os.Getenv("LUTRA_USER"), ":")
	if strings.HasPrefix(config.Endpoints[0], "https:") {
		files := transport.TLSInfo{
			TrustedCAFile: os.Getenv("LUTRA_CACERT"), CertFile: os.Getenv("LUTRA_CERT"), KeyFile: os.Getenv("LUTRA_KEY"),
		}
		if config.TLS, err = files.ClientConfig(); err != nil {
			return nil, err
		}
	}
	return retry(ctx, func(context.Context) (*clientv3.Client, error) { return clientv3.New(config) })
}

func get(ctx context.Context, client *clientv3.Client, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return retry(ctx, func(ctx context.Context) (*clientv3.GetResponse, error) { return client.Get(ctx, key, options...) })
}

// increment compares and sets, and starts again if another client wrote the key first.
func increment(ctx context.Context, client *clientv3.Client, key string) (int, error) {
	for {
		found, err := get(ctx, client, key)
		if err != nil {
			return 0, err
		}
		count, revision := 0, int64(0)
		if len(found.Kvs) > 0 {
			revision = found.Kvs[0].ModRevision
			if count, err = strconv.Atoi(string(found.Kvs[0].Value)); err != nil {
				return 0, err
			}
		}
		txn, err := retry(ctx, func(ctx context.Context) (*clientv3.TxnResponse, error) {
			unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", revision)
			return client.Txn(ctx).If(unchanged).Then(clientv3.OpPut(key, strconv.Itoa(count+1))).Commit()
		})
		if err != nil {
			return 0, err
		}
		if txn.Succeeded {
			return count + 1, nil
		}
	}
}

// watch prints the current keys and then each change once. A reset replaces all that came before.
func watch(ctx context.Context, client *clientv3.Client, prefix string) error {
	var revision int64
	for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		if revision == 0 {
			state, err := get(ctx, client, prefix, clientv3.WithPrefix())
			if err != nil {
				return err
			}
			fmt.Println("watch: reset")
			for _, kv := range state.Kvs {
				fmt.Printf("watch: put %s %s\n", kv.Key, kv.Value)
			}
			revision = state.Header.Revision
		}
		// The client resumes after a lost connection. WithRequireLeader ends the watch at a node that is cut off.
		for response := range client.Watch(clientv3.WithRequireLeader(ctx), prefix, clientv3.WithPrefix(), clientv3.WithRev(revision+1)) {
			if err := response.Err(); errors.Is(err, rpctypes.ErrCompacted) {
				revision = 0
			} else if err != nil {
				log.Println("watch:", err)
				// A read renews an expired login, and fails if the error lasts.
				if _, err := get(ctx, client, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()); err != nil {
					return err
				}
			}
			seen := revision
			for _, event := range response.Events {
				if event.Kv.ModRevision > seen { // The client can repeat its last revision when it resumes.
					fmt.Printf("watch: %s %s %s\n", strings.ToLower(event.Type.String()), event.Kv.Key, event.Kv.Value)
					revision = event.Kv.ModRevision
				}
			}
		}
	}
	return ctx.Err()
}

// retry repeats one request, which the client sends to the nodes in turn.
// All attempts have the same idempotency key, so Lutra applies a write once.
func retry[T any](ctx context.Context, request func(context.Context) (T, error)) (T, error) {
	id := make([]byte, 16)
	must(rand.Read(id))
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(ctx, "idempotency-key", hex.EncodeToString(id)), time.Minute)
	defer cancel()
	for pause := 10 * time.Millisecond; ; {
		// A node that is cut off then refuses at once, and does not use up the timeout.
		attempt, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), 3*time.Second)
		response, err := request(attempt)
		cancel()
		if err == nil || refused(err) {
			return response, err
		}
		if ctx.Err() != nil {
			return response, fmt.Errorf("the outcome is unknown: %w", err)
		}
		time.Sleep(pause)
		if pause < 200*time.Millisecond {
			pause *= 2
		}
	}
}

// refused reports an error that another attempt would not cure.
func refused(err error) bool {
	code := status.Code(err)
	var known rpctypes.EtcdError
	if errors.As(err, &known) {
		code = known.Code()
	}
	return code == codes.InvalidArgument || code == codes.PermissionDenied || code == codes.FailedPrecondition ||
		errors.Is(err, rpctypes.ErrNoSpace)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
