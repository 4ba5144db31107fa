package cdc

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/notice"
	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

const (
	// maxSilence is how long the server may ignore requests for a keepalive.
	maxSilence = time.Minute
	// A commit that is not visible yet is checked again after a delay between these two.
	minRecheck, maxRecheck = 500 * time.Microsecond, 50 * time.Millisecond
)

// session is one period in which this instance holds the slot. Every failure ends it, which lets
// an instance that can reach Redis take over. Whatever was not confirmed is then sent again.
type session struct {
	*Consumer
	database
	source       Source // hides the Consumer's, so that a session never sees an inactive rule
	catalog      *catalog
	replication  *pgconn.PgConn // used by receive
	sql          *pgx.Conn      // used by apply
	queue        *queue
	initialSweep *transaction  // nil if none is needed
	next         checkpoint    // the one to save, except for its position
	saved        pglogrepl.LSN // the position of the last one saved; 0 before the first
	unsaved      bool          // next has changed in more than its position
	confirmable  atomic.Uint64 // the position that may be confirmed
	saveFailed   notice.Notice
	// established is set once the initial sweeps are done.
	established atomic.Bool
}

// run streams until something fails or ctx ends.
func (s *session) run(ctx context.Context, current slot) (err error) {
	if s.sql, err = s.connect(ctx); err != nil {
		return err
	}
	defer disconnect(s.sql)
	if s.replication, err = s.connectReplication(ctx, s.catalog.server); err != nil {
		return err
	}
	defer disconnect(s.replication)
	if err := s.prepareSlot(ctx, current); err != nil {
		return err
	}
	if err := s.start(ctx); err != nil {
		return err
	}

	streaming, stop := context.WithCancel(ctx)
	received, applied := make(chan error), make(chan error)
	go func() { received <- s.receive(streaming) }()
	go func() { applied <- s.apply(streaming) }()
	select {
	case err = <-applied:
		stop()
		<-received
	case err = <-received:
		stop()
		<-applied
		if undecodable(err) { // the next session creates a slot after that change, and sweeps
			s.log.Warn("the server cannot send a change; replacing the replication slot", "error", err)
			return errors.Join(err, s.dropSlot(ctx))
		}
	}
	return err
}

// start acquires the slot and queues the sweeps that the checkpoint calls for.
func (s *session) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	system, err := pglogrepl.IdentifySystem(ctx, s.replication)
	if err != nil {
		return fmt.Errorf("identify the server: %w", err)
	}
	publication := strings.ReplaceAll(pgx.Identifier{s.source.Publication}.Sanitize(), "'", "''")
	err = pglogrepl.StartReplication(ctx, s.replication, s.slotIdentifier(), 0, pglogrepl.StartReplicationOptions{
		Mode: pglogrepl.LogicalReplication, PluginArgs: []string{"proto_version '1'", "publication_names '" + publication + "'"}})
	if err != nil {
		return fmt.Errorf("start replication from slot %s: %w", s.source.Slot, err)
	}

	// No other instance can move the slot from here on.
	held, err := readSlot(ctx, s.sql, s.source.Slot)
	if err != nil {
		return err
	}
	last, err := loadCheckpoint(ctx, s.store)
	if err != nil {
		return err
	}
	schemas, err := s.readSchemas(ctx)
	if err != nil {
		return err
	}
	s.queue = newQueue(held.confirmed)
	s.confirmable.Store(uint64(held.confirmed))
	s.next = checkpoint{Version: checkpointVersion, Rules: s.catalog.fingerprints(s.source), Started: s.catalog.server.Started, Schemas: schemas,
		History: fmt.Sprintf("%s/%d/%s", system.SystemID, system.Timeline, system.DBName)}

	sweeps, all := changes{}, s.next.Rules.uncovered(nil)
	if last.Schemas != nil {
		sweeps.sweepAll(schemas.uncovered(last.Schemas), migrated)
	}
	sweeps.sweepAll(s.next.Rules.uncovered(last.Rules), "its rules, tables or publication changed")
	if last.restarted(s.catalog.server) {
		sweeps.sweepAll(all, "the database has restarted, so it may have lost commits or been restored")
	}
	if !last.continues(s.next.History, held) {
		sweeps.sweepAll(all, "the replication slot is new, or changes may have been missed")
	}
	for _, rule := range s.Consumer.source.Rules {
		if last.Rules[rule.Namespace] != "" && s.next.Rules[rule.Namespace] == "" {
			sweeps.sweep(rule.Namespace, "its rules are no longer applied")
		}
	}
	return s.queueSweep(ctx, sweeps)
}

// queueSweep queues a sweep that waits for the current writers of the namespaces' tables. One of
// them may have committed before the slot's position without being visible yet.
func (s *session) queueSweep(ctx context.Context, sweeps changes) error {
	if len(sweeps) == 0 {
		return nil
	}
	sweep := &transaction{changes: sweeps}
	var tables []uint32
	for _, rule := range s.source.Rules {
		if sweep.changes[rule.Namespace] != nil {
			tables = append(tables, s.catalog.tables[rule.Table].OID)
		}
	}
	var err error
	if sweep.xids, err = writersOf(ctx, s.sql, tables); err != nil {
		return err
	}
	s.initialSweep = sweep
	s.queue.push(sweep)
	return nil
}

// receive moves transactions from the server to the queue, and confirms positions.
func (s *session) receive(ctx context.Context) error {
	d := &decoder{rules: s.source.Rules, catalog: s.catalog, bindings: map[uint32][]binding{}}
	heard := time.Now()
	for ctx.Err() == nil {
		silence := time.Since(heard)
		if silence > maxSilence {
			return fmt.Errorf("the server has sent nothing for %s", maxSilence)
		}
		err := pglogrepl.SendStandbyStatusUpdate(ctx, s.replication,
			pglogrepl.StandbyStatusUpdate{WALWritePosition: pglogrepl.LSN(s.confirmable.Load()), ReplyRequested: silence > maxSilence/4})
		if err != nil {
			return fmt.Errorf("confirm the position: %w", err)
		}
		alive, err := s.receiveFor(ctx, confirmInterval, d)
		if err != nil {
			return fmt.Errorf("read the replication stream: %w", err)
		}
		if alive {
			heard = time.Now()
		}
	}
	return ctx.Err()
}

// receiveFor handles messages for one interval. It reports false if it waited for one in vain.
func (s *session) receiveFor(ctx context.Context, interval time.Duration, d *decoder) (alive bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	for ; ctx.Err() == nil; alive = true {
		if s.queue.full() {
			select {
			case <-s.queue.removed:
			case <-ctx.Done():
			}
			continue
		}
		message, err := s.replication.ReceiveMessage(ctx)
		if err != nil && ctx.Err() != nil && !s.replication.IsClosed() {
			break
		}
		if err != nil {
			return false, err
		}
		switch m := message.(type) {
		case *pgproto3.CopyData:
			if err := s.handle(m.Data, d); err != nil {
				return false, err
			}
		case *pgproto3.ErrorResponse:
			return false, pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyDone, *pgproto3.CommandComplete:
			return false, errors.New("the server ended the stream")
		}
	}
	return alive, nil
}

func (s *session) handle(data []byte, d *decoder) error {
	switch data[0] {
	case pglogrepl.PrimaryKeepaliveMessageByteID:
		keepalive, err := pglogrepl.ParsePrimaryKeepaliveMessage(data[1:])
		if err != nil {
			return err
		}
		if d.open == nil { // otherwise writes to other tables would pile up WAL
			s.queue.push(&transaction{end: keepalive.ServerWALEnd})
		}
	case pglogrepl.XLogDataByteID:
		record, err := pglogrepl.ParseXLogData(data[1:])
		if err != nil {
			return err
		}
		committed, err := d.decode(record.WALData)
		if err != nil {
			return err
		}
		if committed != nil {
			s.queue.push(committed)
		}
	}
	return nil
}

// apply invalidates the queued transactions as they become visible, and saves checkpoints.
func (s *session) apply(ctx context.Context) error {
	var checkpointed time.Time
	schemasRead := time.Now()
	for recheck := minRecheck; ; {
		if err := s.applyVisible(ctx); err != nil {
			return err
		}
		if time.Since(schemasRead) >= catalogInterval {
			if err := s.sweepMigrated(ctx); err != nil {
				return err
			}
			schemasRead = time.Now()
		}
		if !s.queue.holds(s.initialSweep) && time.Since(checkpointed) >= confirmInterval {
			if err := s.checkpoint(ctx); err != nil {
				return err
			}
			checkpointed = time.Now()
		}
		wait := confirmInterval
		if s.queue.empty() {
			recheck = minRecheck
		} else {
			wait, recheck = recheck, min(2*recheck, maxRecheck)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.queue.pushed:
		case <-time.After(wait):
		}
	}
}

func (s *session) applyVisible(ctx context.Context) error {
	if s.queue.empty() {
		return nil
	}
	now, err := takeSnapshot(ctx, s.sql)
	if err != nil {
		return err
	}
	return s.invalidate(ctx, s.queue.take(now))
}

// checkpoint records the position that has been applied, and allows it to be confirmed.
func (s *session) checkpoint(ctx context.Context) error {
	stored, err := loadCheckpoint(ctx, s.store)
	if err != nil {
		return err
	}
	if stored.Position < s.saved {
		return errors.New("the checkpoint in Redis is missing or outdated, so Redis may have lost invalidations")
	}
	if s.next.Position = s.queue.position(); s.next.Position > s.saved || s.unsaved {
		// A full Redis refuses this write but still invalidates. Going on costs the next session a sweep.
		if err := s.next.save(ctx, s.store); err == nil {
			s.saved, s.unsaved = s.next.Position, false
		} else if ctx.Err() == nil && s.saveFailed.Due() {
			s.log.Warn("failed to save the replication checkpoint", "error", err)
		}
	}
	s.confirmable.Store(uint64(s.next.Position))
	if !s.established.Swap(true) {
		s.log.Info("consuming the replication stream", "position", s.next.Position.String())
		signal(s.wake)
	}
	return nil
}
