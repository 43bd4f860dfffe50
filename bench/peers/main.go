// The load generator of "bench/run peers". It drives one cluster on loopback for a bounded time, and prints one JSON object.
// Its clients are equally thin for all protocols, because they share the cores with the servers. Any failed call ends it.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand"
	"net"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"time"
)

var (
	protocol = flag.String("protocol", "rest", "rest, rest2, grpc, nats or zookeeper")
	ports    = flag.String("ports", "", "of the nodes at 127.0.0.1")
	pids     = flag.String("pids", "", "of the nodes, for their CPU time")
	op       = flag.String("op", "put", "ready, fill, put, batch, swap, get, local, watch or idle")
	clients  = flag.Int("clients", 200, "callers, each with one request at a time; a single one uses its connections in turn")
	conns    = flag.Int("conns", 200, "connections, spread over the nodes")
	duration = flag.Duration("time", 2*time.Second, "of the load")
	ledgerAt = flag.String("ledger", "", "the file that remembers each key's last write between runs")
)

// Connections end this long after the load should have.
const patience = 30 * time.Second

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func together(count int, work func(i int)) {
	var all sync.WaitGroup
	all.Add(count)
	for i := 0; i < count; i++ {
		go func(i int) {
			defer all.Done()
			work(i)
		}(i)
	}
	all.Wait()
}

func dial(i int, life time.Duration) (store, error) {
	all := strings.Split(*ports, ",")
	conn, err := net.DialTimeout("tcp", "127.0.0.1:"+all[i%len(all)], life)
	if err != nil {
		return nil, err
	}
	conn.SetDeadline(time.Now().Add(life))
	switch *protocol {
	case "rest":
		return rest{newHTTP(conn)}, nil
	case "rest2":
		return rest2{newHTTP2(conn)}, nil
	case "grpc":
		return etcd{newHTTP2(conn)}, nil
	case "nats":
		return newNATS(conn), nil
	case "zookeeper":
		return newZookeeper(conn)
	}
	return nil, fmt.Errorf("unknown protocol %q", *protocol)
}

// dialAll opens a few connections at a time, so that no server's backlog overflows.
func dialAll(count int) []store {
	const dialers = 30
	stores := make([]store, count)
	together(dialers, func(first int) {
		for i := first; i < count; i += dialers {
			var err error
			stores[i], err = dial(i, *duration+patience)
			must(err)
		}
	})
	return stores
}

func closeAll(stores []store) { together(len(stores), func(i int) { stores[i].close() }) }

func tryWrite(node int) error {
	s, err := dial(node, 3*time.Second)
	if err != nil {
		return err
	}
	defer s.close()
	if n, ok := s.(*nats); ok {
		if _, err := n.ask("$JS.API.STREAM.CREATE.KV_b", "", []byte(bucket)); err != nil {
			return err
		}
	}
	return s.put(watchedKey, valueOf(1))
}

func awaitNodes() {
	end := time.Now().Add(*duration)
	for node := range strings.Split(*ports, ",") {
		for err := tryWrite(node); err != nil; err = tryWrite(node) {
			if time.Now().After(end) {
				must(err)
			}
			time.Sleep(250 * time.Millisecond)
		}
	}
}

func main() {
	flag.Parse()
	debug.SetGCPercent(800)
	rand.Seed(time.Now().UnixNano()) // A repeated value could hide a lost write.
	var result figures
	switch *op {
	case "ready":
		awaitNodes()
	case "idle":
		result = measureIdle()
	case "watch":
		result = runWatch()
	default:
		result = runCalls()
	}
	must(json.NewEncoder(os.Stdout).Encode(result))
}
