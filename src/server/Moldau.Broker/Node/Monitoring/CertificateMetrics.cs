using Moldau.Broker.Metrics;
using Moldau.Broker.Requests.Connections;
using Moldau.ServiceSupport.Tls;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures how long the certificates of the listeners are still valid.</summary>
internal sealed class CertificateMetrics(IReadOnlyList<ListenerTls> listeners, TimeProvider time)
{
    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge(
                "moldau.listener.certificate_remaining_seconds",
                "s",
                "Time until the certificate of a listener, one of its issuers, or a CA of its clients expires; negative afterwards.",
                sink =>
                    sink.AddEach(
                        listeners,
                        each => (each.ValidUntil - time.GetUtcNow()).TotalSeconds,
                        "listener",
                        static each => each.Options.Listener
                    )
            ),
        ];
}
