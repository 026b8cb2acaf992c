//go:build system || long

package operations

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const serverUID = 10001

// service is a server that runs as serverUID, while the test runs commands as root.
type service struct {
	*harness.Node
	dir  string // belongs to root, and everybody can read it
	home string // belongs to the server's user
	data string
}

func prepareService(t *testing.T, binary string) *service {
	t.Helper()
	if os.Geteuid() != 0 {
		harness.NeedFault(t, fmt.Errorf("%w: starting a server as another user needs root", harness.ErrUnable))
	}
	harness.NeedProgram(t, "setpriv", "util-linux")
	harness.Parallel(t)
	dir, err := os.MkdirTemp("", "namesrv-service-") // other users cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s := &service{dir: dir, home: filepath.Join(dir, "home"), data: filepath.Join(dir, "home", "data")}
	s.asRoot(t, "chmod 755 . && install -d -o $U -g $U -m 700 home home/data")
	s.Node = harness.PrepareNode(t, "n1", "--data-dir", s.data)
	s.install(t, binary)
	return s
}

func (s *service) install(t *testing.T, binary string) {
	t.Helper()
	s.asRoot(t, "install -m 755 "+binary+" namesrv")
	s.SetBinary(harness.WriteProgram(t, "enter", fmt.Sprintf("#!/bin/sh\ncd %s && HOME=%s "+
		`exec setpriv --reuid %d --regid %[3]d --clear-groups ./namesrv "$@"`, s.dir, s.home, serverUID)))
}

// asRoot runs shell commands in s.dir. $U is the UID of the server.
func (s *service) asRoot(t *testing.T, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = s.dir, append(os.Environ(), fmt.Sprint("U=", serverUID), "PATH="+s.dir+":"+os.Getenv("PATH"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// storeData runs the server once, so that checkData finds an entry.
func (s *service) storeData(t *testing.T) {
	t.Helper()
	harness.Start(t, s.Node)
	harness.Put(t, s.Client, "before", "kept")
	s.Stop()
}

// unpackFormat1 is like storeData, with a recorded directory of format 1.
func (s *service) unpackFormat1(t *testing.T) {
	t.Helper()
	archive, err := filepath.Abs("../conversion/testdata/only-kv.tgz")
	if err != nil {
		t.Fatal(err)
	}
	s.asRoot(t, "tar -xzf '"+archive+"' -C home --strip-components=1 n1/data && chown -R $U:$U home")
}

func (s *service) checkData(t *testing.T) {
	t.Helper()
	harness.Start(t, s.Node)
	if a := harness.Query(t, s.Client, rocketmq.GetKV(harness.Namespace, "before")); a.Fields["value"] != "kept" {
		t.Errorf("the stored entry: %+v", a)
	}
	harness.Put(t, s.Client, "after", "written")
	s.Stop()
}

// checkOwner checks that everything below a directory belongs to the server's user and group.
func checkOwner(t *testing.T, dir string) {
	t.Helper()
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || path == dir {
			return err
		}
		if stat := info.Sys().(*syscall.Stat_t); stat.Uid != serverUID || stat.Gid != serverUID {
			t.Errorf("%s belongs to %d:%d", path, stat.Uid, stat.Gid)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestRecoverAsRoot promises that the server's user can start the server after root has recovered its directory.
func TestRecoverAsRoot(t *testing.T) {
	t.Parallel()
	const volume = "chown 0:0 home/data && chmod 777 home/data"
	for name, tt := range map[string]struct {
		isFormat1 bool
		prepare   string
	}{
		"usual":                        {},
		"only the essential files":     {prepare: "cd home/data && rm -rf lock applied snapshots"},
		"directory of root":            {prepare: volume + " && rm -f home/data/lock home/data/applied"},
		"format 1":                     {isFormat1: true},
		"format 1 in a root directory": {isFormat1: true, prepare: volume},
	} {
		t.Run(name, func(t *testing.T) {
			s := prepareService(t, harness.Binary(t))
			if tt.isFormat1 {
				s.unpackFormat1(t)
			} else {
				s.storeData(t)
			}
			s.asRoot(t, tt.prepare)
			for _, flag := range []string{"", "--yes"} {
				s.asRoot(t, "namesrv recover --data-dir home/data "+flag)
				checkOwner(t, s.data)
			}
			s.checkData(t)
		})
	}
}

// TestKilledRecoverAsRoot promises that a recovery leaves no files of root, even if it has no chance to clean up. strace
// kills it when it is about to rename a file.
func TestKilledRecoverAsRoot(t *testing.T) {
	t.Parallel()
	harness.NeedProgram(t, "strace", "strace")
	for file, isFormat1 := range map[string]bool{"identity.json": false, "converted": true, "format-1/raft.db": true} {
		t.Run(file, func(t *testing.T) {
			s := prepareService(t, harness.Binary(t))
			if isFormat1 {
				s.unpackFormat1(t)
			} else {
				s.storeData(t)
			}
			command := "namesrv recover --yes --data-dir " + s.data
			s.asRoot(t, fmt.Sprintf("strace -f -o /dev/null -P %s -e inject=/rename:signal=KILL %s && exit 1; [ $? = 137 ]",
				filepath.Join(s.data, file), command))
			checkOwner(t, s.data)
			s.asRoot(t, command)
			s.checkData(t)
		})
	}
}

// TestCommandsAsRoot promises that no command leaves files of root in a directory of the server's user, and that a
// replaced file keeps its owner in a directory of root.
func TestCommandsAsRoot(t *testing.T) {
	s := prepareService(t, harness.Binary(t))
	s.AddFlags("--admin-token-file", filepath.Join(s.data, "token"))
	asUser := *s.Node
	s.SetBinary(harness.Binary(t)) // the first start is that of root
	s.storeData(t)
	*s.Node = asUser
	harness.Start(t, s.Node)
	s.asRoot(t, "export NAMESRV_ADMIN=http://"+s.Admin+" NAMESRV_TOKEN_FILE="+s.data+`/token
		mkdir etc && cd home
		namesrv cluster secret peer.secret
		namesrv access key brokers --access-keys-file access.keys
		namesrv tls ca --dir certs/peers
		namesrv tls cert n1 --dir certs/peers
		namesrv snapshot save one.save
		namesrv snapshot save --keep 2 backups
		namesrv kv export kv.json
		cp -p peer.secret access.keys ../etc
		namesrv cluster import-secret peer.secret --peer-secret-file ../etc/peer.secret
		namesrv access import-keys access.keys --access-keys-file ../etc/access.keys`)
	checkOwner(t, s.home)
	checkOwner(t, filepath.Join(s.dir, "etc"))
}

var chownAdvice = regexp.MustCompile(`run as root: (.*chown .*)$`)

// TestPermissionAdviceAtStartup promises that the command in a permission error lets the server start.
func TestPermissionAdviceAtStartup(t *testing.T) {
	t.Parallel()
	const certs = "namesrv tls ca --dir home && namesrv tls cert n1 --dir home --host 127.0.0.1 && "
	const peerTLS = "--peer-ca home/ca.pem --peer-cert home/n1.pem --peer-key home/n1-key.pem"
	for name, tt := range map[string]struct{ prepare, flags, want string }{
		"identity":  {"chown 0 home/data/identity.json", "", "chown -R 10001 DIR/home/data"},
		"log":       {"chown 0 home/data/raft.db", "", "chown -R 10001 DIR/home/data"},
		"lock":      {"chown 0 home/data/lock", "", "chown -R 10001 DIR/home/data"},
		"directory": {"chown -R 0 home/data", "", "chown -R 10001 DIR/home/data"},
		"snapshot": {"namesrv recover --data-dir home/data --yes && chown -R 0 home/data/snapshots/*", "",
			"chown -R 10001 DIR/home/data"},
		"snapshots": {"chown 0 home/data/snapshots", "", "chown -R 10001 DIR/home/data"},
		"link":      {"ln -s home/data link && chown -R 0 home/data", "--data-dir link", "chown -R 10001 DIR/home/data"},
		"missing":   {"", "--data-dir a/b", "mkdir -p DIR/a/b && chown 10001 DIR/a/b"},
		"secret":    {"namesrv cluster secret 'a;b'", "--peer-secret-file a;b", "chown 10001 'DIR/a;b'"},
		"keys":      {"namesrv access key k --access-keys-file keys", "--access-keys-file keys", "chown 10001 DIR/keys"},
		"token":     {"umask 77 && echo word > token", "--admin-token-file token", "chown 10001 DIR/token"},
		"settings":  {"umask 77 && touch settings", "-c settings", "chown 10001 DIR/settings"},
		"peer key":  {certs + "chown 0 home/n1-key.pem", peerTLS, "chown 10001 DIR/home/n1-key.pem"},
		"admin key": {certs + "chown 0 home/n1-key.pem", "--admin-cert home/n1.pem --admin-key home/n1-key.pem",
			"chown 10001 DIR/home/n1-key.pem"},
		"client key": {certs + "chown 0 home/n1-key.pem && printf '%s\n' tls.test.mode.enable=false " +
			"tls.server.mode=enforcing tls.server.certPath=home/n1.pem tls.server.keyPath=home/n1-key.pem > settings",
			"-c settings", "chown 10001 DIR/home/n1-key.pem"},
	} {
		t.Run(name, func(t *testing.T) {
			s := prepareService(t, harness.Binary(t))
			s.storeData(t)
			s.asRoot(t, tt.prepare)
			s.AddFlags(strings.Fields(tt.flags)...)
			harness.FailsToStart(t, s.Node, "permission denied")
			line := harness.LastLine(s.Process().Stderr())
			advice := chownAdvice.FindStringSubmatch(line)
			if advice == nil || strings.ReplaceAll(advice[1], s.dir, "DIR") != tt.want {
				t.Fatalf("no advice %q in: %s", tt.want, line)
			}
			s.asRoot(t, advice[1])
			harness.Start(t, s.Node)
		})
	}
}

// TestPermissionAdviceWithoutCommand promises that the server prints no chown that would be useless or harmful.
func TestPermissionAdviceWithoutCommand(t *testing.T) {
	s := prepareService(t, harness.Binary(t))
	s.asRoot(t, "mkdir -m 700 private && namesrv cluster secret private/s && namesrv cluster secret home/s && chmod 0 home/s")
	for file, want := range map[string]string{
		"private/s": "has no access to the directory " + s.dir + "/private: choose another path",
		"home/s":    "home/s already belongs to this user (UID 10001): check its mode",
	} {
		s.AddFlags("--peer-secret-file", file)
		harness.FailsToStart(t, s.Node, want)
	}
}
