using Moldau.Client.Producing;

namespace Moldau.Client.Telemetry.Pushing;

/// <summary>Measures a producer for the brokers.</summary>
internal sealed class ProducerMeter(ProducerOptions options, TimeProvider time) : InstanceMeter(time)
{
    private const string Prefix = "org.apache.kafka.producer.";

    /// <summary>Gets the meter for the times for which brokers throttle the producer.</summary>
    public TimeMeter Throttling { get; } = new();

    /// <summary>Gets the meter for the times that batches wait before they are sent.</summary>
    public TimeMeter Queueing { get; } = new();

    public override IEnumerable<KeyValuePair<string, string>> Labels =>
        options.TransactionalId is { } id ? [KeyValuePair.Create("transactional_id", id)] : [];

    public override void Write(MetricsData target)
    {
        Connections.Write(target, Prefix);
        Throttling.Write(target, $"{Prefix}produce.throttle.time");
        Queueing.Write(target, $"{Prefix}record.queue.time");
    }
}
