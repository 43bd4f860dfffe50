package main

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	keys       = 10000
	valueBytes = 256
	batchKeys  = 10
	watchedKey = "watched"
)

var letters = randomLetters()

func randomLetters() []byte {
	const alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	text := make([]byte, 1<<20)
	rand.New(rand.NewSource(1)).Read(text)
	for i, b := range text {
		text[i] = alphabet[int(b)%len(alphabet)]
	}
	return text
}

func keyOf(i int) string { return "service-setting-" + strconv.Itoa(10000000+i) }

// valueOf returns the stamp in decimal, followed by letters that depend on it.
func valueOf(stamp uint64) []byte {
	value := strconv.AppendUint(make([]byte, 0, valueBytes), stamp, 10)
	return append(value, letters[stamp%uint64(len(letters)-valueBytes):][:valueBytes-len(value)]...)
}

// A caller owns every n-th key, so the ledger knows the value that each read must return.
type caller struct {
	id       int
	random   *rand.Rand
	ledger   []byte // the stamp of each key's last write, in 8 bytes
	revision int64  // of the key with the caller's id
}

func (c *caller) nextValue(key int) []byte {
	stamp := c.random.Uint64()
	big.PutUint64(c.ledger[8*key:], stamp)
	return valueOf(stamp)
}

func (c *caller) read(s store, key int, local bool) (int64, error) {
	value, revision, err := s.get(keyOf(key), local)
	mayBeStale := local && len(value) == valueBytes
	if err == nil && !mayBeStale && !bytes.Equal(value, valueOf(big.Uint64(c.ledger[8*key:]))) {
		err = fmt.Errorf("%s does not have the last acknowledged value", keyOf(key))
	}
	return revision, err
}

func (c *caller) call(s store, key int) (err error) {
	switch *op {
	case "put", "fill":
		err = s.put(keyOf(key), c.nextValue(key))
	case "batch":
		var names []string
		var values [][]byte
		for ; len(names) < batchKeys; key = (key + *clients) % keys {
			names, values = append(names, keyOf(key)), append(values, c.nextValue(key))
		}
		err = s.(batcher).putAll(names, values)
	case "swap":
		c.revision, err = s.swap(keyOf(c.id), c.nextValue(c.id), c.revision)
	case "get", "local":
		_, err = c.read(s, key, *op == "local")
	default:
		err = fmt.Errorf("unknown operation %q", *op)
	}
	return err
}

func (c *caller) run(stores []store, end time.Time) (latencies []time.Duration) {
	ownKeys := keys / *clients
	for began := time.Now(); began.Before(end); began = time.Now() {
		connection, nth := c.id, c.random.Intn(ownKeys)
		if *clients == 1 {
			connection = len(latencies)
		}
		if *op == "fill" {
			nth = len(latencies)
		}
		if nth == ownKeys {
			break
		}
		must(c.call(stores[connection%len(stores)], c.id+nth*(*clients)))
		latencies = append(latencies, time.Since(began))
	}
	return latencies
}

func runCalls() figures {
	stores := dialAll(*conns)
	defer closeAll(stores)
	ledger := make([]byte, 8*keys)
	if *op != "fill" {
		stored, err := os.ReadFile(*ledgerAt)
		must(err)
		copy(ledger, stored)
	}

	callers := make([]caller, *clients)
	together(*clients, func(id int) {
		callers[id] = caller{id: id, random: rand.New(rand.NewSource(rand.Int63())), ledger: ledger}
		if *op != "fill" {
			revision, err := callers[id].read(stores[id%*conns], id, false)
			must(err)
			callers[id].revision = revision
		}
	})
	if *op == "swap" {
		if _, err := stores[0].swap(keyOf(0), valueOf(1), callers[0].revision+1); err == nil {
			must(errors.New("a swap with the wrong revision succeeded"))
		}
	}

	result := measure(func() [][]time.Duration {
		latencies, end := make([][]time.Duration, *clients), time.Now().Add(*duration)
		together(*clients, func(id int) { latencies[id] = callers[id].run(stores, end) })
		return latencies
	})
	if *op == "batch" { // Each key counts as an operation.
		result.PerSecond, result.CPUMicros = result.PerSecond*batchKeys, result.CPUMicros/batchKeys
	}
	must(os.WriteFile(*ledgerAt, ledger, 0o600))
	return result
}

// runWatch writes the next value when all watchers have the last, so that no store can skip one. A value's stamp is its time.
func runWatch() figures {
	writers, watchers := dialAll(3), dialAll(*clients)
	defer closeAll(append(writers, watchers...))
	var current, missing atomic.Int64
	latencies, complete := make([][]time.Duration, *clients), make(chan struct{}, 1)
	together(*clients, func(id int) {
		var last int64
		must(watchers[id].watch(watchedKey, func(value []byte) {
			sent := number(value, "")
			if len(value) != valueBytes || sent != current.Load() || sent == last {
				return
			}
			last = sent
			latencies[id] = append(latencies[id], time.Since(time.Unix(0, sent)))
			if missing.Add(-1) == 0 {
				complete <- struct{}{}
			}
		}))
	})
	publish := func(writer store) {
		missing.Store(int64(*clients))
		current.Store(time.Now().UnixNano())
		must(writer.put(watchedKey, valueOf(uint64(current.Load()))))
		select {
		case <-complete:
		case <-time.After(patience):
			must(fmt.Errorf("%d watchers missed a value", missing.Load()))
		}
	}

	publish(writers[0])
	latencies = make([][]time.Duration, *clients)
	return measure(func() [][]time.Duration {
		for i, end := 0, time.Now().Add(*duration); time.Now().Before(end); i++ {
			publish(writers[i%len(writers)])
		}
		return latencies
	})
}
