using System.Net;
using System.Net.Sockets;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Starting.Images;

/// <summary>
/// Represents the defaults of Moldau's images. They are variables, because the arguments of a container replace those of its image.
/// Outside an image, all are null.
/// </summary>
internal sealed record ImageDefaults
{
    /// <summary>Gets the log directory of a node that has no data or volume elsewhere.</summary>
    public string? Directory { get; init; }

    /// <summary>Gets the default of <c>listeners</c>.</summary>
    public string? Listeners { get; init; }

    /// <summary>Gets the addresses that the default listeners advertise.</summary>
    public string? AdvertisedListeners { get; init; }

    /// <summary>Gets the default of <c>moldau.metrics.listener</c>.</summary>
    public string? Metrics { get; init; }

    /// <summary>Reads the variables. An empty variable turns its default off.</summary>
    public static ImageDefaults Read(IConfigSources sources)
    {
        string? Get(string name) => sources.Variable($"MOLDAU_DEFAULT_{name}")?.Trim() is { Length: > 0 } value ? value : null;
        return new ImageDefaults
        {
            Directory = Get("LOG_DIRS"),
            Listeners = Get("LISTENERS"),
            AdvertisedListeners = Get("ADVERTISED_LISTENERS"),
            Metrics = Get("METRICS_LISTENER"),
        };
    }

    /// <summary>Returns whether this is the drop-in image, which has a shell and the start scripts of Kafka's images.</summary>
    public static bool IsDropIn(IConfigSources sources) => sources.Variable("MOLDAU_DROP_IN") == "true";

    /// <summary>Returns the defaults for listeners and metrics that apply to a node.</summary>
    /// <param name="configured">The keys that are set.</param>
    /// <param name="hasKafkaDefaults">Whether the node has Kafka's default listeners.</param>
    public IEnumerable<KeyValuePair<string, string>> Besides(IEnumerable<string> configured, bool hasKafkaDefaults)
    {
        if (Metrics is not null)
            yield return new("moldau.metrics.listener", Metrics);
        if (Listeners is null || hasKafkaDefaults || configured.Contains("listeners"))
            yield break;
        yield return new("listeners", Listeners);
        if (AdvertisedListeners is not null)
            yield return new("advertised.listeners", AdvertisedListeners);
    }

    /// <summary>Returns whether the default port for metrics is in use, as when several containers share the host's network.</summary>
    public bool IsMetricsPortTaken()
    {
        if (!IPEndPoint.TryParse(Metrics ?? "", out IPEndPoint? address))
            return false;
        try
        {
            using var probe = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(address);
            return false;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode == SocketError.AddressAlreadyInUse;
        }
    }
}
