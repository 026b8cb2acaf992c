package seed

import (
	"flag"
	"hash/fnv"
	"math/rand/v2"
	"testing"

	_ "pgregory.net/rapid" // defines the flag
)

const (
	flagName = "rapid.seed"
	fixed    = "1"
)

func init() {
	if current() != 0 { // set by RAPID_SEED
		return
	}
	if err := flag.Set(flagName, fixed); err != nil {
		panic(err)
	}
}

func current() uint64 { return flag.Lookup(flagName).Value.(flag.Getter).Get().(uint64) }

// Rand returns a generator that depends only on the seed and the test's name. If the test fails, it logs the seed.
func Rand(t testing.TB) *rand.Rand {
	seed := current()
	if seed == 0 { // rapid's value for a fresh seed
		seed = rand.Uint64()
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("to use the same random numbers, pass -%s=%d", flagName, seed)
		}
	})
	name := fnv.New64a()
	name.Write([]byte(t.Name()))
	return rand.New(rand.NewPCG(seed, name.Sum64()))
}
