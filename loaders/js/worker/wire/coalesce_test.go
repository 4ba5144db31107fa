package wire

import (
	"bytes"
	"net"
	"sync"
	"testing"
)

func TestCoalescedMessagesArriveOnce(t *testing.T) {
	const senders = 100
	var stream bytes.Buffer
	conn := NewConn(&stream)
	var wg sync.WaitGroup
	for id := range uint64(senders) {
		wg.Go(func() {
			if err := conn.SendCoalesced(&Log{Line: "too long"}, 1); err == nil {
				t.Error("an oversized message was accepted")
			}
			if err := conn.SendCoalesced(&Stop{CallID: id}, MaxQuestion); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	received := map[uint64]int{}
	for m, err := conn.Receive(); err == nil; m, err = conn.Receive() {
		received[m.(*Stop).CallID]++
	}
	for id := range uint64(senders) {
		if received[id] != 1 {
			t.Errorf("message %d arrived %d times", id, received[id])
		}
	}
}

func TestEveryCoalescedSenderSeesAFailedWrite(t *testing.T) {
	socket, _ := net.Pipe()
	if err := socket.Close(); err != nil {
		t.Fatal(err)
	}
	conn := NewConn(socket)
	var wg sync.WaitGroup
	for range 100 {
		wg.Go(func() {
			if conn.SendCoalesced(&Stop{}, MaxQuestion) == nil {
				t.Error("sending on a closed connection succeeded")
			}
		})
	}
	wg.Wait()
}
