package table

import "slices"

// maxKeys is the largest number of entries in a leaf, and of children in an inner node.
const maxKeys = 32

// tree is a B+ tree with strings as keys. The zero value is empty. Any number of goroutines can read a tree while
// none changes it.
type tree[T any] struct {
	root  *node[T]
	count int
	owner *byte // identifies the nodes that this tree has created, and may therefore change in place

	// The last call of Set has replaced the value at this position, and has not changed the shape of the tree. Otherwise,
	// leaf is nil.
	leaf *node[T]
	at   int
}

// node is a leaf or an inner node. Only the root can be empty. Two nodes never share an array.
type node[T any] struct {
	keys     []string   // sorted; in an inner node, the smallest key of each child
	values   []T        // only in a leaf
	children []*node[T] // only in an inner node
	owner    *byte
}

// Copy returns a copy in constant time. It also writes to the original tree, so no other goroutine may use that tree
// meanwhile.
func (m *tree[T]) Copy() *tree[T] {
	m.owner = new(byte)
	return &tree[T]{root: m.root, count: m.count, owner: new(byte)}
}

// Len returns the number of keys.
func (m *tree[T]) Len() int { return m.count }

// Get returns the value of a key.
func (m *tree[T]) Get(key string) (value T, found bool) { return m.Cursor().Get(key) }

// Cursor looks up many keys. It works for keys in any order, but is fastest for sorted keys, because it tries the entries
// after the last result before it searches the tree.
type Cursor[T any] struct {
	root         *node[T]
	leaf, parent *node[T] // leaf of the last result, and the node above it
	at, leafAt   int      // positions of the last result in the leaf, and of the leaf in its parent
}

// Cursor returns a new Cursor. The tree must not change while the Cursor is in use.
func (m *tree[T]) Cursor() *Cursor[T] { return &Cursor[T]{root: m.root} }

// Get returns the value of a key.
func (c *Cursor[T]) Get(key string) (value T, found bool) {
	if c.leaf != nil && c.advance(key) {
		return c.leaf.values[c.at], true
	}
	n := c.root
	if n == nil {
		return value, false
	}
	for len(n.children) > 0 {
		c.parent, c.leafAt = n, max(n.floor(key), 0)
		n = n.children[c.leafAt]
	}
	if c.leaf, c.at = n, n.floor(key); c.at < 0 || n.keys[c.at] != key {
		return value, false
	}
	return n.values[c.at], true
}

// advance moves the cursor to a key, if that is one of the next few.
func (c *Cursor[T]) advance(key string) (found bool) {
	if at := c.leaf.findAfter(c.at, key); at >= 0 {
		c.at = at
		return true
	}
	isNearEnd := c.at+lookAhead >= len(c.leaf.keys)
	if p := c.parent; isNearEnd && p != nil && c.leafAt+1 < len(p.children) {
		c.leaf, c.leafAt = p.children[c.leafAt+1], c.leafAt+1
		c.at = c.leaf.findAfter(-1, key)
		return c.at >= 0
	}
	return false
}

// lookAhead is how many keys after the last result are tried before a search from the root. A broker that has half of
// all topics rarely skips more.
const lookAhead = 6

// findAfter returns the position of a key among the lookAhead keys after the given position, or -1.
func (n *node[T]) findAfter(last int, key string) int {
	for at := last + 1; at < min(last+1+lookAhead, len(n.keys)); at++ {
		if n.keys[at] == key {
			return at
		}
	}
	return -1
}

// floor returns the position of the last key that is not greater than the given one, or -1.
func (n *node[T]) floor(key string) int {
	low, high := 0, len(n.keys)
	for low < high {
		if middle := int(uint(low+high) / 2); key < n.keys[middle] {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low - 1
}

// Scan calls yield for each entry in the order of the keys, until yield returns false.
func (m *tree[T]) Scan(yield func(string, T) bool) {
	if m.root != nil {
		m.root.scan(yield)
	}
}

func (n *node[T]) scan(yield func(string, T) bool) bool {
	for i := range n.values {
		if !yield(n.keys[i], n.values[i]) {
			return false
		}
	}
	for _, child := range n.children {
		if !child.scan(yield) {
			return false
		}
	}
	return true
}

// Set stores a value, and returns the value that the key had before. It is fastest when it replaces the values of
// neighbouring keys in their order.
func (m *tree[T]) Set(key string, value T) (old T, replaced bool) {
	if n := m.leaf; n != nil && n.owner == m.owner {
		if at := n.findAfter(m.at, key); at >= 0 {
			old, n.keys[at], n.values[at], m.at = n.values[at], key, value, at
			return old, true
		}
	}
	m.leaf = nil
	if m.root == nil {
		m.root = &node[T]{owner: m.owner}
	}
	if old, replaced = m.set(m.writable(&m.root), key, value); !replaced {
		m.count++
	}
	if len(m.root.keys) > maxKeys {
		m.root = &node[T]{keys: []string{""}, children: []*node[T]{m.root}, owner: m.owner}
		m.rebalance(m.root, 0)
	}
	return old, replaced
}

func (m *tree[T]) set(n *node[T], key string, value T) (old T, replaced bool) {
	switch at := n.floor(key); {
	case len(n.children) > 0:
		at = max(at, 0)
		old, replaced = m.set(m.writable(&n.children[at]), key, value)
		m.rebalance(n, at)
	case at >= 0 && n.keys[at] == key:
		old, replaced = n.values[at], true
		n.keys[at], n.values[at] = key, value // the new key often shares its memory with the new value
		m.leaf, m.at = n, at
	default:
		n.keys, n.values = slices.Insert(n.keys, at+1, key), slices.Insert(n.values, at+1, value)
	}
	return old, replaced
}

// Delete removes a key, and returns its value.
func (m *tree[T]) Delete(key string) (old T, found bool) {
	if old, found = m.Get(key); found {
		m.leaf = nil
		m.delete(m.writable(&m.root), key)
		m.count--
		if len(m.root.children) == 1 {
			m.root = m.root.children[0]
		}
	}
	return old, found
}

func (m *tree[T]) delete(n *node[T], key string) {
	at := n.floor(key)
	if len(n.children) == 0 {
		n.keys, n.values = slices.Delete(n.keys, at, at+1), slices.Delete(n.values, at, at+1)
		return
	}
	m.delete(m.writable(&n.children[at]), key)
	m.rebalance(n, at)
}

// rebalance must be called when a child of n has changed. It merges a small child with a neighbour, and splits a large
// one.
func (m *tree[T]) rebalance(n *node[T], at int) {
	if len(n.children[at].keys) < maxKeys/4 {
		m.leaf, at = nil, max(at-1, 0)
		a, b := n.children[at], n.children[at+1]
		n.children[at] = &node[T]{slices.Concat(a.keys, b.keys), slices.Concat(a.values, b.values), slices.Concat(a.children, b.children), m.owner}
		n.keys, n.children = slices.Delete(n.keys, at+1, at+2), slices.Delete(n.children, at+1, at+2)
	}
	child := n.children[at]
	n.keys[at] = child.keys[0]
	if size := len(child.keys); size > maxKeys {
		n.keys = slices.Insert(n.keys, at+1, child.keys[size/2])
		n.children = slices.Replace(n.children, at, at+1, m.copyRange(child, 0, size/2), m.copyRange(child, size/2, size))
	}
}

// writable returns the node *n, after replacing it by a copy if another tree shares it.
func (m *tree[T]) writable(n **node[T]) *node[T] {
	if (*n).owner != m.owner {
		*n = m.copyRange(*n, 0, len((*n).keys))
	}
	return *n
}

func (m *tree[T]) copyRange(n *node[T], from, to int) *node[T] {
	part := &node[T]{keys: slices.Clone(n.keys[from:to]), owner: m.owner}
	if len(n.children) > 0 {
		part.children = slices.Clone(n.children[from:to])
	} else {
		part.values = slices.Clone(n.values[from:to])
	}
	return part
}
