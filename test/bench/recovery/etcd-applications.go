// The load generator for etcd, and the counterpart of applications-process.ts. It uses etcd's own
// client, because that client's retries and reconnections are part of what is measured.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"expvar"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"google.golang.org/grpc"
)

// The default timeout of a call in Keyhold's SDK.
const callTimeout = 10 * time.Second

// Plan in generator.ts.
var plan struct {
	Endpoints    []string
	CA           string
	Applications int
	TTLSeconds   int
}

// Counters in timeline.ts. The map prints itself as JSON.
var counters expvar.Map

// All locks of an application share its session, as is usual with etcd.
type application struct {
	client  *clientv3.Client
	session atomic.Pointer[concurrency.Session]
}

func startApplication(number int, roots *x509.CertPool) *application {
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   plan.Endpoints,
		TLS:         &tls.Config{RootCAs: roots},
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dialAndCount)},
	})
	must(err)
	ctx := context.Background()
	created := <-client.Watch(ctx, "app/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	must(created.Err())

	app := &application{client: client}
	must(app.openSession())
	must(concurrency.NewMutex(app.session.Load(), fmt.Sprint("held/", number)).Lock(ctx))
	counters.Add("started", 1)
	go app.replaceLostSessions()
	return app
}

func dialAndCount(ctx context.Context, endpoint string) (net.Conn, error) {
	connection, err := new(net.Dialer).DialContext(ctx, "tcp", strings.TrimPrefix(endpoint, "https://"))
	if err == nil {
		counters.Add("connections", 1)
	}
	return connection, err
}

func (app *application) openSession() error {
	session, err := concurrency.NewSession(app.client, concurrency.WithTTL(plan.TTLSeconds))
	if err == nil {
		app.session.Store(session)
	}
	return err
}

// The long-held lock is lost with the first session. Later requests need a new one.
func (app *application) replaceLostSessions() {
	<-app.session.Load().Done()
	counters.Add("lost", 1)
	for {
		if app.openSession() != nil {
			time.Sleep(100 * time.Millisecond)
		}
		<-app.session.Load().Done()
	}
}

func (app *application) request(number int, due time.Time) {
	counters.Add("sent", 1)
	if time.Since(due) > 100*time.Millisecond {
		counters.Add("sentLate", 1)
	}

	lock := concurrency.NewMutex(app.session.Load(), fmt.Sprint("request/", number))
	if withTimeout(lock.Lock) != nil || withTimeout(lock.Unlock) != nil {
		counters.Add("failed", 1)
	} else if time.Since(due) < time.Second {
		counters.Add("quick", 1)
	}
}

func withTimeout(call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return call(ctx)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Reads arrival rates, and exits when standard input closes.
func readIntervals(intervals chan<- time.Duration) {
	for {
		var rate float64
		if _, err := fmt.Scan(&rate); err != nil {
			os.Exit(0)
		}
		intervals <- time.Duration(float64(time.Second) / rate)
	}
}

func printCounters() {
	for _, name := range strings.Fields("started lost sent sentLate quick failed connections") {
		counters.Add(name, 0)
	}
	for range time.Tick(100 * time.Millisecond) {
		fmt.Println(counters.String())
	}
}

func main() {
	must(json.Unmarshal([]byte(os.Args[1]), &plan))
	intervals := make(chan time.Duration)
	go readIntervals(intervals)
	go printCounters()

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(plan.CA))
	apps := make([]*application, plan.Applications)
	for number := range apps {
		apps[number] = startApplication(number, roots)
	}

	interval := <-intervals
	ticks := time.Tick(5 * time.Millisecond)
	for number, due := 0, time.Now(); ; {
		select {
		case interval = <-intervals:
		case <-ticks:
			for now := time.Now(); !due.After(now); number, due = number+1, due.Add(interval) {
				go apps[number%len(apps)].request(number, due)
			}
		}
	}
}
