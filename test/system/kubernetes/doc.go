// Package kubernetes tests the Helm chart with a real broker and real clients, in the Kubernetes cluster that
// test/lab/k8s.sh starts. The tests have the build tag long. They need root, and the programs of that script in PATH.
// With DNS_CACHE=30, the DNS server of the cluster has a cache.
package kubernetes
