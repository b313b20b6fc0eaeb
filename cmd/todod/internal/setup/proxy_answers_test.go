package setup

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"syscall"
	"time"

	"todod/deploy/clientcalls"
	"todod/httpapi/api"
)

// goClient returns a client of a proxy, with a session or a token.
func (l *proxyLab) goClient(addr, secret string) *api.Client {
	c, err := api.NewClient([]string{"https://" + addr}, api.Options{Transport: l.client.Transport, Token: secret})
	l.check(err)
	return c
}

// checkEveryCall checks that the Go client recognises each answer of a node after it has passed the proxy.
func (l *proxyLab) checkEveryCall(start proxyStarter) {
	addr, stop := start(l.node, l.second)
	defer stop()
	_, session, err := l.goClient(addr, "").SignIn(l.ctx, api.SignIn{Name: "ann", Password: labPassword})
	l.check(err)
	clientcalls.WantAllAccepted(l.t, l.goClient(addr, session))
}

// checkOldTries checks that a paused node does not apply the puts that their clients have given up. It learns of that only
// if the proxy closes its own connection.
func (l *proxyLab) checkOldTries(start proxyStarter) {
	if runtime.GOOS != "linux" {
		return
	}
	addr, stop := start(l.node, l.node)
	defer stop()
	c := l.goClient(addr, l.session)
	list := "paused-" + portOf(addr)
	_, _, err := c.Lists(l.ctx, "", 0, "", api.ReadOptions{}) // the proxy and the node are ready
	l.check(err)

	l.first.Signal(syscall.SIGSTOP)
	impatient, cancel := context.WithTimeout(l.ctx, time.Second)
	defer cancel()
	var clients sync.WaitGroup
	for i := range 50 {
		clients.Go(func() { _, _ = c.PutValue(impatient, list, fmt.Sprint(i), "first", api.WriteOptions{}) }) // no answer comes
	}
	clients.Wait()
	waitForProxyToHangUp()
	l.first.Signal(syscall.SIGCONT)

	_, err = c.PutValue(l.ctx, list, "later", "", api.WriteOptions{})
	l.check(err)
	all, err := c.LoadValues(l.ctx, list, api.WatchedValues{})
	l.check(err)
	if applied := len(all.Put) - 1; applied > 0 {
		l.t.Errorf("the node has applied %d old tries, want none", applied)
	}
}

// waitForProxyToHangUp gives a proxy the time to close its connections to a node. A paused node cannot tell when it has.
func waitForProxyToHangUp() { time.Sleep(time.Second) }
