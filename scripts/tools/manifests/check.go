package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// check returns an error if a Kubernetes object refers to something that is missing in the same file. An example is a
// service whose selector matches no pods.
func (m *manifests) check() error {
	var problems []error
	for _, set := range m.sets {
		problems = append(problems, m.checkSet(set)...)
	}
	for _, s := range m.services {
		for _, set := range m.sets { // the service of one pod is checked like one of all pods
			if strings.HasPrefix(s.Spec.Selector[appsv1.StatefulSetPodNameLabel], set.Name+"-") {
				s.Spec.Selector = set.Spec.Template.Labels
			}
		}
		for _, port := range s.Spec.Ports {
			problems = append(problems, m.checkSelector("service "+s.Name, metav1.LabelSelector{MatchLabels: s.Spec.Selector}, port.TargetPort))
			problems = append(problems, m.checkAdmitted(s, port.TargetPort))
		}
	}
	for _, b := range m.budgets {
		problems = append(problems, m.checkSelector("budget "+b.Name, *b.Spec.Selector))
	}
	for _, p := range m.policies {
		for _, rule := range p.Spec.Ingress {
			for _, port := range rule.Ports {
				problems = append(problems, m.checkSelector("policy "+p.Name, p.Spec.PodSelector, *port.Port))
			}
		}
	}
	return errors.Join(problems...)
}

// checkSelector checks that a label selector matches the pods of a StatefulSet in the same file, and that these pods
// have the given ports. The first argument is the kind and name of the Kubernetes object that contains the selector,
// such as "service namesrv". The error message begins with this text.
func (m *manifests) checkSelector(who string, by metav1.LabelSelector, ports ...intstr.IntOrString) error {
	selector, err := metav1.LabelSelectorAsSelector(&by)
	if err != nil {
		return fmt.Errorf("%s: %w", who, err)
	}
	for _, set := range m.sets {
		if selector.Empty() || !selector.Matches(labels.Set(set.Spec.Template.Labels)) {
			continue
		}
		for _, port := range ports {
			if !hasPort(set, port) {
				return fmt.Errorf("%s: its pods have no port %s", who, port.String())
			}
		}
		return nil
	}
	return fmt.Errorf("%s: selects no pod", who)
}

// checkAdmitted returns an error if the pods of a service have network policies, and none of them opens the port to
// anybody. It compares ports as they are written, so services and policies must both use names or both use numbers.
func (m *manifests) checkAdmitted(s *corev1.Service, port intstr.IntOrString) (closed error) {
	for _, p := range m.policies {
		selector, err := metav1.LabelSelectorAsSelector(&p.Spec.PodSelector)
		if err != nil || !selector.Matches(labels.Set(s.Spec.Selector)) {
			continue
		}
		for _, rule := range p.Spec.Ingress {
			if len(rule.Ports) == 0 || slices.ContainsFunc(rule.Ports, func(open networkingv1.NetworkPolicyPort) bool { return *open.Port == port }) {
				return nil
			}
		}
		closed = fmt.Errorf("service %s: policy %s does not open port %s", s.Name, p.Name, port.String())
	}
	return closed
}

func hasPort(set *appsv1.StatefulSet, wanted intstr.IntOrString) bool {
	for _, c := range set.Spec.Template.Spec.Containers {
		for _, port := range c.Ports {
			if wanted.Type == intstr.String && port.Name == wanted.StrVal || wanted.Type == intstr.Int && port.ContainerPort == wanted.IntVal {
				return true
			}
		}
	}
	return false
}

func (m *manifests) checkSet(set *appsv1.StatefulSet) (problems []error) {
	who := "stateful set " + set.Name
	if err := m.checkSelector(who, *set.Spec.Selector); err != nil {
		problems = append(problems, err)
	}
	if !m.hasHeadless(set.Spec.ServiceName) {
		problems = append(problems, fmt.Errorf("%s: no headless service %q", who, set.Spec.ServiceName))
	}
	for _, c := range set.Spec.Template.Spec.Containers {
		for _, mount := range c.VolumeMounts {
			if !hasVolume(set, mount.Name) {
				problems = append(problems, fmt.Errorf("%s: no volume %q", who, mount.Name))
			}
		}
		for _, probe := range []*corev1.Probe{c.ReadinessProbe, c.LivenessProbe} {
			if probe == nil || probe.HTTPGet == nil || !hasPort(set, probe.HTTPGet.Port) {
				problems = append(problems, fmt.Errorf("%s: each container needs a readiness and a liveness probe over HTTP, at a port that it has", who))
			}
		}
	}
	return problems
}

func (m *manifests) hasHeadless(name string) bool {
	for _, s := range m.services {
		if s.Name == name && s.Spec.ClusterIP == corev1.ClusterIPNone {
			return true
		}
	}
	return false
}

func hasVolume(set *appsv1.StatefulSet, name string) bool {
	for _, claim := range set.Spec.VolumeClaimTemplates {
		if claim.Name == name {
			return true
		}
	}
	for _, volume := range set.Spec.Template.Spec.Volumes {
		if volume.Name == name {
			return true
		}
	}
	return false
}

// printEnvironment prints the environment variables that Kubernetes would set for the first container in pod 0 of a
// StatefulSet. A value can refer to another variable as $(NAME).
func (m *manifests) printEnvironment(w io.Writer, set *appsv1.StatefulSet) {
	for _, source := range set.Spec.Template.Spec.Containers[0].EnvFrom {
		for _, c := range m.maps {
			if source.ConfigMapRef != nil && source.ConfigMapRef.Name == c.Name {
				for _, name := range slices.Sorted(maps.Keys(c.Data)) {
					fmt.Fprintf(w, "%s=%s\n", name, c.Data[name])
				}
			}
		}
	}
	fields := map[string]string{"metadata.name": set.Name + "-0", "metadata.namespace": "default"}
	var known []string // pairs of a reference $(NAME) and its value, for strings.NewReplacer
	for _, v := range set.Spec.Template.Spec.Containers[0].Env {
		value := v.Value
		if v.ValueFrom != nil && v.ValueFrom.FieldRef != nil {
			value = fields[v.ValueFrom.FieldRef.FieldPath]
		}
		value = strings.NewReplacer(known...).Replace(value)
		known = append(known, "$("+v.Name+")", value)
		fmt.Fprintf(w, "%s=%s\n", v.Name, value)
	}
}
