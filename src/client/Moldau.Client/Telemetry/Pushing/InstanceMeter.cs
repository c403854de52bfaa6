namespace Moldau.Client.Telemetry.Pushing;

/// <summary>
/// Measures a producer or consumer for the brokers, with the metrics that KIP-714 requires and their names in Java's clients.
/// </summary>
internal abstract class InstanceMeter(TimeProvider time)
{
    /// <summary>Gets the clock.</summary>
    protected TimeProvider Time => time;

    /// <summary>Gets the meter for the connections of the producer or consumer.</summary>
    public ConnectionMeter Connections { get; } = new(time);

    /// <summary>Gets the labels that tell it from others: group, transactional id and rack.</summary>
    public abstract IEnumerable<KeyValuePair<string, string>> Labels { get; }

    /// <summary>Writes the metrics. Called by one thread at a time.</summary>
    public abstract void Write(MetricsData target);
}
