package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

// The layout of a bbolt file, version 2. Numbers have the byte order of the machine.
//
//	page            id (8), kind (2), count (2), further pages (4), the elements, their keys and values without gaps
//	branch element  distance to its key (4), size of the key (4), child page (8)
//	leaf element    1 for a bucket (4), distance to its key (4), size of the key (4), size of the value (4)
//	bucket          root page (8), unused (8); if the root is 0, a leaf page follows
//	pages 0 and 1   the heads of the last two transactions
const (
	headerBytes  = 16 // of a page, an element and a bucket alike
	branchPage   = 1
	leafPage     = 2
	headRoot     = 32 // offsets in a head
	headPages    = 56
	headSequence = 64
	headChecksum = 72
)

var (
	order     = binary.NativeEndian
	errLayout = errors.New("database is corrupt: inconsistent pages")
)

// pageCheck follows all references in raft.db. bbolt has no checksums for its pages. Its own check cannot be used, because a
// wrong reference makes it end the process, or run for ever.
type pageCheck struct {
	file     io.ReaderAt
	pageSize uint64
	pages    uint64 // number of pages that the newest transaction may use
	seen     map[uint64]bool
	size     int64 // bytes of all keys and values so far
}

// checkPages returns how many bytes the stored data has, or an error that says what is damaged.
func checkPages(file io.ReaderAt, fileSize int64, pageSize int) (size int64, err error) {
	c := pageCheck{file: file, pageSize: uint64(pageSize), seen: make(map[uint64]bool)}
	head, err := c.newestHead()
	if err != nil {
		return 0, err
	}
	c.pages = min(order.Uint64(head[headPages:]), uint64(fileSize)/c.pageSize)
	err = c.tree(order.Uint64(head[headRoot:]), nil, nil, c.bucket)
	return c.size, err
}

// newestHead checks both heads. With only one, bbolt would silently go back by one transaction, which may be an acknowledged
// entry or a vote. A power loss cannot tear a head, because it lies within one sector.
func (c *pageCheck) newestHead() (newest []byte, err error) {
	for id := range uint64(2) {
		head := make([]byte, headChecksum+8)
		if _, err := c.file.ReadAt(head, int64(id*c.pageSize)); err != nil {
			return nil, err
		}
		sum := fnv.New64a()
		sum.Write(head[headerBytes:headChecksum])
		if sum.Sum64() != order.Uint64(head[headChecksum:]) {
			return nil, fmt.Errorf("checksum mismatch on page %d", id)
		}
		if newest == nil || order.Uint64(head[headSequence:]) > order.Uint64(newest[headSequence:]) {
			newest = head
		}
	}
	return newest, nil
}

// pageElement is a key with its value, or with the page below it.
type pageElement struct {
	key, value []byte
	child      uint64
	isBucket   bool
}

// tree checks a page and those below it, and calls visit for each element of a leaf. The first key must be first, and all
// keys must be less than limit. Both can be nil.
func (c *pageCheck) tree(id uint64, first, limit []byte, visit func(pageElement) error) error {
	page, err := c.read(id)
	if err != nil {
		return err
	}
	all, ok := elementsOf(page)
	if !ok || first != nil && (len(all) == 0 || !bytes.Equal(all[0].key, first)) {
		return errLayout
	}
	for i, e := range all {
		next := limit
		if i+1 < len(all) {
			next = all[i+1].key
		}
		switch {
		case next != nil && bytes.Compare(e.key, next) >= 0:
			err = errLayout
		case order.Uint16(page[8:]) == branchPage:
			err = c.tree(e.child, e.key, next, visit)
		default:
			err = visit(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// read returns a page with its further pages. No page may be used twice.
func (c *pageCheck) read(id uint64) ([]byte, error) {
	if id < 2 || id >= c.pages {
		return nil, errLayout
	}
	header := make([]byte, headerBytes)
	if _, err := c.file.ReadAt(header, int64(id*c.pageSize)); err != nil {
		return nil, err
	}
	end := id + 1 + uint64(order.Uint32(header[12:]))
	if order.Uint64(header) != id || end > c.pages {
		return nil, errLayout
	}
	for p := id; p < end; p++ {
		if c.seen[p] {
			return nil, errLayout
		}
		c.seen[p] = true
	}
	page := make([]byte, (end-id)*c.pageSize)
	_, err := c.file.ReadAt(page, int64(id*c.pageSize))
	return page, err
}

// elementsOf returns the elements of a page, or false unless they lie in it without gaps.
func elementsOf(page []byte) (all []pageElement, ok bool) {
	kind, count := order.Uint16(page[8:]), uint64(order.Uint16(page[10:]))
	free := headerBytes * (1 + count) // where the next key must begin
	if free > uint64(len(page)) || kind != leafPage && (kind != branchPage || count == 0) {
		return nil, false
	}
	for at := uint64(headerBytes); at <= headerBytes*count; at += headerBytes {
		number := func(i uint64) uint64 { return uint64(order.Uint32(page[at+4*i:])) }
		e, distance, keySize, valueSize := pageElement{child: order.Uint64(page[at+8:])}, number(0), number(1), uint64(0)
		if kind == leafPage {
			e, distance, keySize, valueSize = pageElement{isBucket: number(0)&1 == 1}, number(1), number(2), number(3)
		}
		if at+distance != free || keySize == 0 || free+keySize+valueSize > uint64(len(page)) {
			return nil, false
		}
		e.key, e.value = page[free:free+keySize], page[free+keySize:free+keySize+valueSize]
		all, free = append(all, e), free+keySize+valueSize
	}
	return all, true
}

// bucket checks one of the two buckets of raft-boltdb.
func (c *pageCheck) bucket(b pageElement) error {
	name := string(b.key)
	if !b.isBucket || name != "logs" && name != "conf" || len(b.value) < headerBytes {
		return errLayout
	}
	if root := order.Uint64(b.value); root != 0 {
		return c.tree(root, nil, nil, c.count)
	}
	page := b.value[headerBytes:]
	if len(page) < headerBytes || order.Uint16(page[8:]) != leafPage {
		return errLayout
	}
	all, ok := elementsOf(page)
	if !ok || len(all) == 0 && len(page) > headerBytes {
		return errLayout
	}
	for _, e := range all {
		if err := c.count(e); err != nil {
			return err
		}
	}
	return nil
}

// count adds the size of a key and its value. Keys of the log have 8 bytes, and the others more.
func (c *pageCheck) count(e pageElement) error {
	if e.isBucket || len(e.key) < 8 {
		return errLayout
	}
	c.size += int64(len(e.key) + len(e.value))
	return nil
}
