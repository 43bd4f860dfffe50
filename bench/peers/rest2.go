package main

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
)

// rest2 is Lutra's REST over HTTP/2. It decodes no headers, and takes a reply without a revision for a failure.
type rest2 struct{ *http2 }

// literal appends a field that does not enter the table, because its value varies.
func literal(to []byte, name, value string) []byte {
	to = append(append(to, 0, byte(len(name))), name...)
	return append(append(to, byte(len(value))), value...)
}

func (r rest2) do(method, path, ifMatch, body string) ([]byte, error) {
	reply, err := r.call(func(id uint32) {
		block := literal(append(r.header(make([]byte, 0, 128), ":method", method), 0x86), ":path", path)
		block = r.header(r.header(r.header(block, ":authority", "127.0.0.1"), "user-agent", "peers"), "accept", "*/*")
		if body == "" {
			r.out = frame(r.out, frameHeaders, endHeaders|endStream, 2*id-1, block)
			return
		}
		block = literal(r.header(block, "content-type", "application/json"), "content-length", strconv.Itoa(len(body)))
		if ifMatch != "" {
			block = literal(block, "if-match", ifMatch)
		}
		r.out = frame(r.out, frameHeaders, endHeaders, 2*id-1, block)
		r.held = append(r.held, frame(nil, frameData, endStream, 2*id-1, []byte(body)))
		r.release()
	})
	if err == nil && !bytes.Contains(reply, []byte(revisionField)) {
		err = fmt.Errorf("%s %s failed: %.200s", method, path, reply)
	}
	return reply, err
}

const revisionField = `"revision":`

func (r rest2) put(key string, value []byte) error {
	_, err := r.do("PUT", "/key/"+key, "", `{"value":"`+string(value)+`"}`)
	return err
}

func (r rest2) putAll(keys []string, values [][]byte) error {
	_, err := r.do("POST", "/txn", "", transactionOf(keys, values))
	return err
}

func (r rest2) get(key string, local bool) ([]byte, int64, error) {
	if local {
		key += "?consistency=local"
	}
	reply, err := r.do("GET", "/key/"+key, "", "")
	return quoted(reply, `"value":"`), number(reply, revisionField), err
}

func (r rest2) swap(key string, value []byte, revision int64) (int64, error) {
	reply, err := r.do("PUT", "/key/"+key, `"`+decimal(revision)+`"`, `{"value":"`+string(value)+`"}`)
	return number(reply, revisionField), err
}

func (r rest2) watch(string, func([]byte)) error { return errors.New("watches use HTTP/1.1") }
