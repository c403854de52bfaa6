using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Connections;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;
using Moldau.Security.Tls;
using Moldau.ServiceSupport;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Broker.Node;

/// <summary>Reads the certificates of the listeners that use TLS, and replaces them when the configuration or their files change.</summary>
internal sealed class TlsListeners(NodeContext node)
{
    /// <summary>Interval at which the files of certificates are read again.</summary>
    private static readonly TimeSpan CertificateCheck = TimeSpan.FromSeconds(10);

    private readonly Lock renewal = new();
    private readonly List<(ListenerTls Tls, string Protocol)> listeners = [];
    private volatile ListenerTls[] ofNodes = [];
    private BackgroundLoop? watch;

    /// <summary>Gets the certificates of all listeners that use TLS.</summary>
    public IReadOnlyList<ListenerTls> All => [.. listeners.Select(static listener => listener.Tls)];

    /// <summary>Returns the certificates of a listener; null if it does not use TLS.</summary>
    /// <exception cref="NodeStartException">The certificates cannot be used.</exception>
    public ListenerTls? Create(ListenerOptions listener)
    {
        if (listener.SecurityProtocol is not ("SSL" or "SASL_SSL"))
            return null;
        try
        {
            var created = new ListenerTls(
                TlsListenerKeys.Read(node.DynamicConfig.Current.Values, listener.Name, listener.SecurityProtocol),
                node.Scheduler.Time,
                node.Logger
            );
            listeners.Add((created, listener.SecurityProtocol));
            ofNodes = [.. All.Where(static each => each.Options.ServesNodes)];
            if (listeners.Count == 1)
            {
                node.DynamicConfig.CheckChanges(CheckAsync);
                node.DynamicConfig.CheckTruststore = CheckTruststoreAsync;
                node.DynamicConfig.ReloadCertificates = () => node.Scheduler.RunBlocking(Renew);
                node.DynamicConfig.WhenChanged(next => _ = node.Scheduler.RunBlocking(Renew));
                watch = BackgroundLoop.Every(
                    node.Scheduler,
                    "certificates",
                    static () => CertificateCheck,
                    _ => node.Scheduler.RunBlocking(Renew)
                );
            }

            return created;
        }
        catch (Exception e) when (e is TlsStoreException or ConfigException)
        {
            throw new NodeStartException($"listener {listener.Name}: {e.Message}", e);
        }
    }

    /// <summary>Returns the accepted contents of a keystore or truststore; null if no listener for nodes uses it. Thread-safe.</summary>
    public byte[]? FileAt(string path) =>
        ofNodes.Select(each => each.Contents.FileAt(path)).FirstOrDefault(static found => found is not null);

    /// <summary>Stops looking for new files.</summary>
    public void Stop() => _ = watch?.StopAsync();

    private async Task<string?> CheckAsync(ConfigValues values)
    {
        string? objection = null;
        await node.Scheduler.RunBlocking(() =>
            objection = listeners
                .Select(listener => ObjectionOf(listener.Tls, listener.Protocol, values))
                .FirstOrDefault(static found => found is not null)
        );
        return objection;
    }

    private async Task<string?> CheckTruststoreAsync(string listener)
    {
        ListenerTls? tls = All.FirstOrDefault(each => each.Options.Listener.Equals(listener, StringComparison.OrdinalIgnoreCase));
        if (tls is null)
            return $"this node has no TLS listener named {listener}";
        string? objection = null;
        await node.Scheduler.RunBlocking(() => objection = tls.ObjectionToTruststore());
        return objection is null ? null : $"listener {tls.Options.Listener}: {objection}";
    }

    private static string? ObjectionOf(ListenerTls tls, string protocol, ConfigValues values)
    {
        string listener = tls.Options.Listener;
        try
        {
            return tls.ObjectionTo(TlsListenerKeys.Read(values, listener, protocol)) is { } objection
                ? $"listener {listener}: {objection}"
                : null;
        }
        catch (Exception e) when (e is TlsStoreException or ConfigException)
        {
            return $"listener {listener}: {e.Message}";
        }
    }

    // Several changes can be worked on at once, in any order. Each applies the newest configuration, so that none brings back an older one.
    private void Renew()
    {
        lock (renewal)
        {
            ConfigValues values = node.DynamicConfig.Current.Values;
            foreach ((ListenerTls tls, string protocol) in listeners)
            {
                try
                {
                    tls.Renew(TlsListenerKeys.Read(values, tls.Options.Listener, protocol));
                }
                catch (Exception e) when (e is TlsStoreException or ConfigException)
                {
                    node.Logger.CertificatesRefused(tls.Options.Listener, e.Message);
                }
            }
        }
    }
}
